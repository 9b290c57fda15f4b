import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Random } from '../../../src/common/random.ts';
import type { Host } from '../../../test/support/hosts.ts';
import { MAIN } from '../../../test/support/processes.ts';
import type { HostNode } from './host-node.ts';

/** How long a process that goes on after a stop may take to report what it has lost. */
const AWAKE_MS = 1_000;

/**
 * Troubles of a cluster. They begin at random, and are undone after a while. Each host or process
 * has only one trouble at a time.
 */
export class Troubles {
  /** How often each trouble has begun. */
  readonly counts = new Map<string, number>();
  readonly #hosts: readonly Host[];
  readonly #nodes: readonly HostNode[];
  readonly #random: Random;
  readonly #log: (line: object) => void;
  readonly #busy = new Set<object>();
  readonly #underWay = new Set<Promise<void>>();
  #calm = new AbortController();

  constructor(
    hosts: readonly Host[],
    nodes: readonly HostNode[],
    random: Random,
    log: (line: object) => void,
  ) {
    this.#hosts = hosts;
    this.#nodes = nodes;
    this.#random = random;
    this.#log = log;
  }

  /** Begins one trouble after the other for this long, and then undoes all of them. */
  async run(forMs: number, over: AbortSignal): Promise<void> {
    this.#calm = new AbortController();
    const calm = (): void => this.#calm.abort();
    const timer = setTimeout(calm, forMs);
    over.addEventListener('abort', calm);
    if (over.aborted) calm();
    while (!this.#calm.signal.aborted) {
      this.#begin();
      await this.#wait(200, 3_000);
    }
    clearTimeout(timer);
    over.removeEventListener('abort', calm);
    await Promise.all(this.#underWay);
  }

  #begin(): void {
    const kinds: readonly (() => Promise<void> | null)[] = [
      () => this.#kill(),
      () => this.#kill(),
      () => this.#restart(),
      () => this.#restart(),
      () => this.#stop('stopped for less than a lease', 100, 1_500),
      () => this.#stop('stopped for more than a lease', 2_200, 9_000),
      () => this.#cut(),
      () => this.#deafen(),
      () => this.#lose(),
      () => this.#slow(),
      () => this.#split(),
      () => (this.#random.below(3) === 0 ? this.#blackout() : null),
      () => (this.#random.below(2) === 0 ? this.#wipe() : null),
    ];
    const trouble = kinds[this.#random.below(kinds.length)]!();
    if (trouble === null) return;
    this.#underWay.add(trouble);
    void trouble.finally(() => this.#underWay.delete(trouble));
  }

  #kill(): Promise<void> | null {
    return this.#onNode('killed', async (node) => {
      await node.end('SIGKILL');
      await this.#wait(0, 15_000);
      node.start();
    });
  }

  #restart(): Promise<void> | null {
    return this.#onNode('ended by SIGTERM', async (node) => {
      await node.end('SIGTERM');
      await this.#wait(0, 5_000);
      node.start();
    });
  }

  #stop(name: string, leastMs: number, mostMs: number): Promise<void> | null {
    return this.#onNode(name, async (node) => {
      node.signal('SIGSTOP');
      await this.#wait(leastMs, mostMs);
      node.signal('SIGCONT');
      await sleep(AWAKE_MS);
    });
  }

  /** Kills all nodes of one cluster at once. */
  #blackout(): Promise<void> | null {
    const { cluster } = this.#random.sample(this.#nodes, 1)[0]!.options;
    const nodes = this.#free(this.#nodes).filter(({ options }) => options.cluster === cluster);
    return this.#during('a whole cluster killed', nodes, async () => {
      await Promise.all(nodes.map((node) => node.end('SIGKILL')));
      await this.#wait(0, 3_000);
      for (const node of nodes) node.start();
    });
  }

  /**
   * Simulates the loss of a disk. As documented, the node loses its vote before it starts with an
   * empty directory.
   */
  #wipe(): Promise<void> | null {
    const durable = this.#free(this.#nodes).filter(({ options }) => options.stateDir !== undefined);
    const [node] = this.#random.sample(durable, 1);
    const agent = durable.find((other) => other !== node && other.kind === 'agent');
    if (node === undefined || agent === undefined) return null;
    return this.#during('lost its state directory', [node], async () => {
      await node.end('SIGKILL');
      const remove = ['voters', 'remove', node.options.name, '--wait', '10'];
      await promisify(execFile)(process.execPath, [MAIN, ...remove, '--socket', agent.socket]).then(
        () => rmSync(node.options.stateDir!, { recursive: true }),
        (error: Error) => this.#log({ event: 'not removed', text: error.message }),
      );
      node.start();
    });
  }

  #cut(): Promise<void> | null {
    return this.#onHost('cut off', async (host) => {
      host.plug(false);
      await this.#wait(500, 15_000);
      host.plug(true);
    });
  }

  /** Lets one or more links of a host work in one direction only. */
  #deafen(): Promise<void> | null {
    return this.#onHost('one-way links', (host) => {
      const others = this.#hosts.filter((other) => other !== host);
      const unheard = this.#random.sample(others, 1 + this.#random.below(others.length));
      return this.#drop([host], 'link', `ip saddr ${setOf(unheard)}`);
    });
  }

  #lose(): Promise<void> | null {
    return this.#onHost('5 to 30 % loss', (host) => {
      const percent = 5 + this.#random.below(26);
      return this.#drop([host], 'link', `iifname eth0 numgen random mod 100 < ${percent}`);
    });
  }

  /** Gives a host so little bandwidth that packets are late, by up to 0.4 s. */
  #slow(): Promise<void> | null {
    return this.#onHost('slow', async (host) => {
      const kbit = 30 + this.#random.below(70);
      host.run(`tc qdisc add dev eth0 root tbf rate ${kbit}kbit burst 2000 latency 400ms`);
      await this.#wait(2_000, 15_000);
      host.run('tc qdisc del dev eth0 root');
    });
  }

  /** Splits the hosts into two groups. Neither hears the other, or only one does. */
  #split(): Promise<void> | null {
    const all = this.#random.sample(this.#hosts, this.#hosts.length);
    const size = 1 + this.#random.below(all.length - 1);
    const [group, rest] = [all.slice(0, size), all.slice(size)];
    const isOneWay = this.#random.below(3) === 0;
    return this.#during('split', this.#free([this]), async () => {
      await Promise.all([
        this.#drop(group, 'split', `ip saddr ${setOf(rest)}`),
        ...(isOneWay ? [] : [this.#drop(rest, 'split', `ip saddr ${setOf(group)}`)]),
      ]);
    });
  }

  async #drop(hosts: readonly Host[], table: string, what: string): Promise<void> {
    const chain = `table inet ${table} { chain input { type filter hook input priority 0; ${what} drop; }; }`;
    for (const host of hosts) host.run(`nft '${chain}'`);
    await this.#wait(1_000, 15_000);
    for (const host of hosts) host.run(`nft delete table inet ${table}`);
  }

  /** Chooses a node, every second time one that leads. */
  #onNode(name: string, run: (node: HostNode) => Promise<void>): Promise<void> | null {
    const free = this.#free(this.#nodes);
    const leaders = this.#random.below(2) === 0 ? free.filter((node) => node.leads) : [];
    const node = this.#random.sample(leaders.length > 0 ? leaders : free, 1);
    return this.#during(name, node, () => run(node[0]!));
  }

  #onHost(name: string, run: (host: Host) => Promise<void>): Promise<void> | null {
    const host = this.#random.sample(this.#free(this.#hosts), 1);
    return this.#during(name, host, () => run(host[0]!));
  }

  #free<T extends object>(all: readonly T[]): T[] {
    return all.filter((one) => !this.#busy.has(one));
  }

  /** @returns Null if there is nothing to which it could happen. */
  #during(
    name: string,
    to: readonly (HostNode | Host | this)[],
    run: () => Promise<void>,
  ): Promise<void> | null {
    if (to.length === 0) return null;
    const names = to.map((one) => ('label' in one ? one.label : 'name' in one ? one.name : 'all'));
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
    this.#log({ event: 'trouble', name, to: names });
    for (const one of to) this.#busy.add(one);
    return run().finally(() => {
      for (const one of to) this.#busy.delete(one);
      this.#log({ event: 'trouble over', name, to: names });
    });
  }

  /** Waits, but not beyond the beginning of the calm. */
  async #wait(leastMs: number, mostMs: number): Promise<void> {
    const ms = leastMs + this.#random.below(mostMs - leastMs);
    await sleep(ms, null, { signal: this.#calm.signal }).catch(() => {});
  }
}

const setOf = (hosts: readonly Host[]): string =>
  `{ ${hosts.map(({ address }) => address).join(', ')} }`;
