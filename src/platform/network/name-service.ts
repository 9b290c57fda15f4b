import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { Stop } from '../../node/waiting.ts';
import { type DnsAnswer, type Service, dns, queryAddresses, queryServices } from './dns-queries.ts';
import { type ResolverSettings, listedIn, readResolvConf, sourcesIn } from './resolver-files.ts';
import { realTime } from '../real-time.ts';

/** The DNS look-ups that the seeds need. Each rejects if it finds nothing. */
export interface NameService {
  /**
   * @param isTarget The name comes from an SRV record, so it is a full name in DNS.
   * @param family The IP version whose addresses must be complete; by default both.
   */
  addresses(host: string, isTarget: boolean, family?: 4 | 6): Promise<DnsAnswer<string>>;
  /** The SRV records of a name. */
  services(name: string): Promise<readonly Service[]>;
  /** Ends the queries that still wait, which would keep the process alive. */
  cancel?(): void;
}

/** The parts of the operating system that look-ups use. */
export interface System {
  /** The folder of `hosts`, `resolv.conf` and `nsswitch.conf`. */
  readonly etc: string;
  readonly env: NodeJS.ProcessEnv;
  hostname(): string;
  getaddrinfo(host: string): Promise<readonly string[]>;
}

const THIS_SYSTEM: System = {
  etc:
    process.platform === 'win32'
      ? join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'drivers', 'etc')
      : '/etc',
  env: process.env,
  hostname,
  getaddrinfo: async (host) => (await dns().lookup(host, { all: true })).map((one) => one.address),
};

/** Name servers that have answered within this time will not hold up the system's look-up. */
const PROMPT_MS = 900;
/** With these sources of names, the system knows no more than we do. */
const PLAIN = 'files dns';

/** Whether the system finds a name by multicast DNS, or by itself. Unknown sources may. */
const needsNoServer = (host: string, sources: string): boolean =>
  (/^[^.]+\.local\.?$/i.test(host) && /^$|mdns|resolve/.test(sources)) ||
  (/(^|\.)localhost\.?$/i.test(host) && sources !== PLAIN);

/**
 * Looks up names as glibc does, without letting a dead name server hold up the process.
 *
 * Only `getaddrinfo` knows all sources of names. But it passes off half an answer as a whole one,
 * it cannot be cancelled, the process cannot exit while it runs, and Node.js runs only two at a
 * time. So the name servers are asked directly, which takes no thread. The system is asked only if
 * it has further sources, and the name servers have just been quick.
 */
export class SystemNames implements NameService {
  /** The last look-up of the system by any node. One at a time leaves a thread to the service. */
  static #last: Promise<unknown> = Promise.resolve();
  readonly #system: System;
  readonly #cancelled = new Stop();
  /** By file. The targets of a service share a read, or they would fill the thread pool. */
  readonly #reads = new Map<string, Promise<string>>();

  constructor(system: System = THIS_SYSTEM) {
    this.#system = system;
  }

  async addresses(host: string, isTarget: boolean, family?: 4 | 6): Promise<DnsAnswer<string>> {
    const listed = listedIn(await this.#read('hosts'), host);
    if (listed.length > 0) return { records: listed, failure: null, isFresh: true };
    const sources = sourcesIn(await this.#read('nsswitch.conf'));
    const name = isTarget ? host.replace(/\.?$/, '.') : host;
    if (needsNoServer(host, sources)) return fromSystem(host, await this.#askSystem(name), family);
    const settings = await this.#settings();
    const startMs = realTime.monotonicMs();
    const found = await queryAddresses(name, settings, this.#cancelled, family);
    const isPrompt = realTime.monotonicMs() - startMs < PROMPT_MS;
    const mayKnowBetter =
      found.records.length === 0 ? sources !== PLAIN : !isTarget && !sources.startsWith(PLAIN);
    const records = isPrompt && mayKnowBetter ? await this.#askSystem(name).catch(() => []) : [];
    // Addresses in common show that the system has asked DNS too, and half of that may have failed.
    const isFromDns = records.some((address) => found.records.includes(address));
    if (isFromDns || records.length === 0) return orThrow(host, found);
    return fromSystem(host, records, family);
  }

  async services(name: string): Promise<readonly Service[]> {
    const found = await queryServices(name, await this.#settings(), this.#cancelled);
    // The target `.` says that there is no such service.
    const records = found.records.filter((record) => !['', '.'].includes(record.name));
    return orThrow(name, { ...found, records }).records;
  }

  cancel(): void {
    this.#cancelled.abort();
  }

  /** Read each time, because the system's name servers may have changed. */
  async #settings(): Promise<ResolverSettings> {
    const system = this.#system;
    return readResolvConf(await this.#read('resolv.conf'), system.env, system.hostname());
  }

  #read(file: string): Promise<string> {
    return this.#reads.getOrInsertComputed(file, () =>
      readFile(join(this.#system.etc, file), 'latin1')
        .catch(() => '')
        .finally(() => this.#reads.delete(file)),
    );
  }

  #askSystem(host: string): Promise<readonly string[]> {
    const found = SystemNames.#last.then(() => {
      if (this.#cancelled.aborted) throw new Error('the look-up was cancelled');
      return this.#system.getaddrinfo(host);
    });
    SystemNames.#last = found.catch(() => {}); // the caller gets the error
    return found;
  }
}

/** `getaddrinfo` does not tell a query that has failed from one without records. */
function fromSystem(host: string, records: readonly string[], family?: 4 | 6): DnsAnswer<string> {
  const isWhole = family === undefined || records.some((address) => isIP(address) === family);
  return {
    records,
    failure: isWhole ? null : `the system finds no IPv${family} address of ${host}`,
  };
}

function orThrow<T>(name: string, found: DnsAnswer<T>): DnsAnswer<T> {
  if (found.records.length > 0) return found;
  throw new Error(found.failure ?? `${name} has no record: ENOTFOUND`);
}
