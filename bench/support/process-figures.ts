import { readFileSync, readdirSync } from 'node:fs';
import { sum } from './statistics.ts';

export function memoryMb(pid: number): number {
  const [, kb] = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))!;
  return Number(kb) / 1_024;
}

/** The most resident memory that the process has had. */
export function peakMemoryMb(pid: number): number {
  const [, kb] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))!;
  return Number(kb) / 1_024;
}

/** The pages that the process has sent to a disk, without the file system's own records. */
export const writtenBytes = (pid: number): number =>
  Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1]);

/** The processes that any of its threads has started. */
export const childrenOf = (pid: number): readonly number[] =>
  readdirSync(`/proc/${pid}/task`)
    .flatMap((thread) => readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').split(' '))
    .filter(Boolean)
    .map(Number);

/** Of all threads. `process.cpuUsage` counts in ticks on some kernels, which is too coarse. */
export function cpuMs(pid: number): number {
  const msOf = (thread: string): number =>
    Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0]) / 1e6;
  return sum(readdirSync(`/proc/${pid}/task`).map(msOf));
}

export interface Traffic {
  readonly packetsSent: number;
  readonly packetsReceived: number;
  /** With the headers of IP, and of UDP or TCP. */
  readonly bytesSent: number;
}

/** The kernel's IPv4 counters for the network namespace of the process. */
export function hostTraffic(pid: number): Traffic {
  const counter = (file: string, group: string, name: string): number => {
    const [names, values] = readFileSync(`/proc/${pid}/net/${file}`, 'utf8')
      .split('\n')
      .filter((line) => line.startsWith(`${group}:`))
      .map((line) => line.split(' '));
    return Number(values![names!.indexOf(name)]);
  };
  return {
    packetsSent: counter('snmp', 'Ip', 'OutRequests'),
    packetsReceived: counter('snmp', 'Ip', 'InReceives'),
    bytesSent: counter('netstat', 'IpExt', 'OutOctets'),
  };
}

/** Its share of the memory: a page that several processes have counts for each in part. */
export function proportionalMemoryMb(pid: number): number {
  const [, kb] = /^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))!;
  return Number(kb) / 1_024;
}
