import type { NodeOptions } from '../../../src/index.ts';
import { placesOn } from '../../adapters/places.ts';
import type { Place } from '../../adapters/system.ts';
import { Network } from '../../support/network.ts';
import { cpuMs, hostTraffic, memoryMb, peakMemoryMb } from '../../support/process-figures.ts';
import { Program, waitFor } from '../../support/processes.ts';
import { program } from '../../support/program.ts';
import { mean, sum } from '../../support/statistics.ts';
import type { Load } from './load.ts';
import { type Crowd, VOTERS, leasesOf } from './workload.ts';

/** A process for each of 300 nodes would take 15 GB. */
export const NODES_PER_PROCESS = 50;
const PROGRAM = program(import.meta.resolve('./crowd.ts'));
const TIMEOUT_MS = 180_000;

/** What only real processes show. Memory is in megabytes, and CPU in percent of one core. */
export interface RealLoad extends Load {
  readonly peakMemory: number;
  readonly peakMemoryOfAll: number;
  readonly cpuOfAll: number;
  /** How often the first voter heard that a member is suspected or has failed. */
  readonly suspected: number;
}

/** The duration and the lost leases of one start, counted from the spawn of the processes. */
export interface Start {
  /** Until all have started and lead. Infinity: that has timed out. */
  readonly startMs: number;
  readonly lost: number;
}

/** Three voters and a crowd, as processes on hosts of their own. */
export class RealCluster {
  readonly #crowd: Crowd;
  readonly #library: string;
  readonly #programs: Program[] = [];
  readonly #counts = new Map<string, number>();
  #startMs = Infinity;

  constructor(crowd: Crowd, library: string) {
    this.#crowd = crowd;
    this.#library = library;
  }

  async start(): Promise<void> {
    const { size, areCandidates } = this.#crowd;
    const network = new Network(VOTERS.length + Math.ceil(size / NODES_PER_PROCESS));
    const places = placesOn(network, VOTERS.length);
    const fromMs = performance.now();
    for (const place of places.slice(0, VOTERS.length)) {
      const voter = { ...optionsOf(place, 0), name: place.host.name, stateDir: place.folder };
      this.#run(place, [voter], false);
    }
    for (const [index, place] of places.slice(VOTERS.length).entries()) {
      const length = Math.min(NODES_PER_PROCESS, size - index * NODES_PER_PROCESS);
      // Each thread would compile the library for itself, and 150 of them would fill two cores.
      const nodes = Array.from({ length }, (_, i): NodeOptions => ({
        ...optionsOf(place, i),
        maxBlockMs: false,
      }));
      this.#run(place, nodes, areCandidates);
    }
    const isStarted = (): boolean => {
      this.#checkRunning();
      return (
        this.#count('started') === this.#programs.length && this.#held === leasesOf(this.#crowd)
      );
    };
    if (await waitFor(isStarted, TIMEOUT_MS)) this.#startMs = performance.now() - fromMs;
  }

  get sinceStart(): Start {
    return { startMs: this.#startMs, lost: this.#count('lost') };
  }

  /** @returns A function that gives the mean load of a voter since this call. */
  meter(): () => RealLoad {
    const all = this.#programs.map(({ pid }) => pid);
    const pids = all.slice(0, VOTERS.length);
    const read = (): Record<'cpuMs' | 'allMs' | 'packets' | 'bytesSent', number> => {
      const traffic = pids.map(hostTraffic);
      return {
        cpuMs: mean(pids.map(cpuMs)),
        allMs: sum(all.map(cpuMs)),
        packets: mean(traffic.map((it) => it.packetsSent + it.packetsReceived)),
        bytesSent: mean(traffic.map((it) => it.bytesSent)),
      };
    };
    const fromMs = performance.now();
    const before = read();
    const lostBefore = this.#count('lost');
    const suspectedBefore = this.#count('suspected');
    return () => {
      const seconds = (performance.now() - fromMs) / 1_000;
      const after = read();
      this.#checkRunning();
      return {
        cpu: (after.cpuMs - before.cpuMs) / seconds / 10,
        memory: mean(pids.map(memoryMb)),
        packets: (after.packets - before.packets) / seconds,
        bytesSent: (after.bytesSent - before.bytesSent) / seconds,
        held: this.#held,
        lost: this.#count('lost') - lostBefore,
        peakMemory: mean(pids.map(peakMemoryMb)),
        peakMemoryOfAll: sum(all.map(peakMemoryMb)),
        cpuOfAll: (after.allMs - before.allMs) / seconds / 10,
        suspected: this.#count('suspected') - suspectedBefore,
      };
    };
  }

  stop(): void {
    for (const program of this.#programs) program.kill('SIGKILL');
  }

  get #held(): number {
    return this.#count('elected') - this.#count('lost');
  }

  #count(line: string): number {
    return this.#counts.get(line) ?? 0;
  }

  #run({ host }: Place, nodes: readonly NodeOptions[], areCandidates: boolean): void {
    const command = [
      process.execPath,
      PROGRAM,
      JSON.stringify(nodes),
      this.#library,
      String(areCandidates),
    ];
    const count = (line: string): void => void this.#counts.set(line, this.#count(line) + 1);
    this.#programs.push(new Program(command, host, count));
  }

  #checkRunning(): void {
    const ended = this.#programs.find(({ isRunning }) => !isRunning);
    if (ended !== undefined) throw new Error(`a process has ended\n${ended.tail}`);
  }
}

function optionsOf({ host, servers, keyFile }: Place, index: number): NodeOptions {
  return {
    name: `${host.name}-${index}`,
    bind: `${host.address}:${7946 + index}`,
    seeds: servers.map(({ address }) => address),
    voters: VOTERS,
    keyFile,
  };
}
