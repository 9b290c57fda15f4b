import { fileURLToPath } from 'node:url';
import { monoMs } from '../../../cli/common/output.ts';
import { placesOn } from '../../adapters/places.ts';
import type { Place } from '../../adapters/system.ts';
import { type Host, Network } from '../../support/network.ts';
import { Program, waitFor } from '../../support/processes.ts';
import { sum } from '../../support/statistics.ts';
import type { Settings } from './worker.ts';

const WORKER = fileURLToPath(new URL('worker.js', import.meta.url));
const VOTERS = 3;
const START_MS = 120_000;
export const ITEMS = ['1', '2', '3', '4', '5', '6'];

/** The time in which one process worked on one item. */
interface Stint {
  readonly item: string;
  readonly place: Place;
  readonly fromMs: number;
  toMs: number;
}

/** Three voters on hosts of their own. The first is preferred for all items, and falls sick. */
export class Site {
  readonly network = new Network(VOTERS);
  readonly #places = placesOn(this.network, VOTERS);
  readonly #library: string;
  readonly #stints: Stint[] = [];
  #sick: Program;

  constructor(library: string) {
    this.#library = library;
    this.#sick = this.#places.map((place) => this.#start(place))[0]!;
  }

  get sickHost(): Host {
    return this.#places[0]!.host;
  }

  /** Waits until the preferred node has all items. */
  async ready(): Promise<void> {
    if (!(await waitFor(() => this.#openAt(this.#places[0]!).length === ITEMS.length, START_MS)))
      throw new Error(`the preferred node does not get all items:\n${this.#sick.tail}`);
  }

  /** A process that is killed or paused does no work, although it cannot say so. */
  signal(signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    this.#sick.kill(signal);
    if (signal === 'SIGCONT') return;
    for (const stint of this.#openAt(this.#places[0]!)) stint.toMs = monoMs();
  }

  restart(): void {
    this.#sick = this.#start(this.#places[0]!);
  }

  /** The mean over all items of the share of this time in which they ran, in percent. */
  runPercent(fromMs: number, toMs: number): number {
    const lengths = this.#stints.map((it) =>
      Math.max(0, Math.min(it.toMs, toMs) - Math.max(it.fromMs, fromMs)),
    );
    return (100 * sum(lengths)) / ITEMS.length / (toMs - fromMs);
  }

  starts(fromMs: number, toMs: number): number {
    return this.#stints.filter((it) => it.fromMs >= fromMs && it.fromMs < toMs).length;
  }

  #openAt(place: Place): Stint[] {
    return this.#stints.filter((stint) => stint.place === place && stint.toMs === Infinity);
  }

  #start(place: Place): Program {
    const { host, servers, folder, keyFile } = place;
    const settings: Settings = {
      options: {
        name: host.name,
        bind: `${host.address}:7946`,
        seeds: servers.map(({ address }) => address),
        voters: servers.map(({ name }) => name),
        stateDir: folder,
        keyFile,
      },
      items: ITEMS,
      priority: host === this.sickHost ? 10 : 0,
      library: this.#library,
    };
    return new Program([process.execPath, WORKER, JSON.stringify(settings)], host, (line, atMs) => {
      const [, word, item] = /^(begin|end) (\S+)$/.exec(line) ?? [];
      if (word === 'begin') this.#stints.push({ item: item!, place, fromMs: atMs, toMs: Infinity });
      if (word !== 'end') return;
      for (const stint of this.#openAt(place)) if (stint.item === item) stint.toMs = atMs;
    });
  }
}
