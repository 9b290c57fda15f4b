import { coveredMs } from '../timeline/failovers.ts';
import type { Writable } from '../timeline/tenure-log.ts';

/**
 * A model of the lease loop that people write by hand on a store with expiry (Redis, a database
 * row): `SET name me IF ABSENT EXPIRE ttl`, then renew every ttl/3, and lead until the store
 * answers that the lease is somebody else's, or a renewal fails. The loop has three common
 * mistakes:
 *
 * - A node believes that it leads until it is told otherwise. If a request gets no answer, it waits
 *   until the client library gives up, which common clients do after seconds or never
 *   (docs/benchmarks.md).
 * - If it counts the lease itself (`countsItself`), it counts from the answer, and by its own clock
 *   only.
 * - Nothing checks the clock when a stopped process goes on.
 */
export interface NaiveOptions {
  readonly nodes: readonly { readonly name: string; readonly ratePpm: number }[];
  readonly ttlMs: number;
  /** How much faster the store's clock runs than true time, in parts per million. */
  readonly storePpm: number;
  /** The time that a message takes from a node to the store, or back. */
  readonly delayMs: number;
  /** When the client library gives up on a request. */
  readonly requestTimeoutMs: number;
  /** Whether a node also stops leading by its own clock, `ttl` after the last good answer. */
  readonly countsItself: boolean;
  readonly endMs: number;
  readonly fault: Fault;
}

/** A fault of the node that leads at that time. */
export interface Fault {
  readonly kind: 'cut' | 'pause';
  readonly atMs: number;
  readonly forMs: number;
}

/** A time in which a node believed that it led, and was able to act. */
export interface Believed {
  readonly node: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** The node has believed it since before a pause. */
  readonly isResumed?: boolean;
}

/** What befalls a node in one millisecond. */
export interface Condition {
  readonly state: 'running' | 'paused' | 'down';
  readonly reachesStore: boolean;
  readonly ratePpm: number;
}

export type LoopSettings = Omit<NaiveOptions, 'nodes' | 'endMs' | 'fault'>;

interface Node {
  readonly name: string;
  leads: boolean;
  /** The rate of its clock, and what the clock showed when it got that rate. */
  clock: { readonly ratePpm: number; readonly sinceMs: number; readonly localMs: number };
  /** Local time. */
  nextMs: number;
  untilMs: number;
  /** The next answer, with its arrival in true time; null if none is on its way. */
  answer: { readonly atMs: number; readonly ok: boolean } | null;
  askedMs: number;
  /** The latest time in which it has acted on its present belief that it leads. */
  last: Writable<Believed> | null;
}

/** The loop on several nodes, in steps of a millisecond of true time. It is deterministic. */
export class NaiveLoop {
  readonly believed: Believed[] = [];
  readonly #settings: LoopSettings;
  readonly #nodes: readonly Node[];
  readonly #store = { owner: '', untilMs: 0 };

  constructor(names: readonly string[], settings: LoopSettings) {
    this.#settings = settings;
    this.#nodes = names.map((name, i) => ({
      name,
      leads: false,
      clock: { ratePpm: 0, sinceMs: 0, localMs: 0 },
      nextMs: 20 * i,
      untilMs: 0,
      answer: null,
      askedMs: -1,
      last: null,
    }));
  }

  /** The first node that believes it leads. */
  get leader(): string | null {
    return this.#nodes.find(({ leads }) => leads)?.name ?? null;
  }

  /**
   * @param conditions One for each node.
   * @param favourites The first of these nodes that can take part wins a race for the free key.
   */
  step(nowMs: number, conditions: readonly Condition[], favourites: readonly string[] = []): void {
    const { ttlMs, requestTimeoutMs, countsItself } = this.#settings;
    for (let i = 0; i < this.#nodes.length; i += 1) {
      const node = this.#nodes[i]!;
      const { state, reachesStore, ratePpm } = conditions[i]!;
      const localMs = readClock(node, ratePpm, nowMs);
      if (state === 'down')
        Object.assign(node, { leads: false, answer: null, askedMs: -1, last: null });
      if (state !== 'running') continue;
      if (node.answer !== null && nowMs >= node.answer.atMs) {
        node.leads = node.answer.ok;
        node.untilMs = localMs + ttlMs;
        node.nextMs = localMs + ttlMs / 3;
        node.answer = null;
        node.askedMs = -1;
      }
      if (node.askedMs >= 0 && localMs - node.askedMs > requestTimeoutMs) {
        node.leads = false;
        node.askedMs = -1;
        node.answer = null;
        node.nextMs = localMs + ttlMs / 3;
      }
      if (countsItself && node.leads && localMs >= node.untilMs) node.leads = false;
      if (node.askedMs < 0 && localMs >= node.nextMs) {
        node.askedMs = localMs;
        if (reachesStore) this.#ask(node, nowMs, this.#rivalOf(node, favourites, conditions));
      }
      if (!node.leads) node.last = null;
      else if (node.last?.toMs === nowMs) node.last.toMs = nowMs + 1;
      else {
        const resumed = node.last !== null && { isResumed: true };
        node.last = { node: node.name, fromMs: nowMs, toMs: nowMs + 1, ...resumed };
        this.believed.push(node.last);
      }
    }
  }

  #rivalOf(
    asker: Node,
    favourites: readonly string[],
    conditions: readonly Condition[],
  ): Node | null {
    for (const favourite of favourites) {
      const index = this.#nodes.findIndex(({ name }) => name === favourite);
      const condition = conditions[index];
      if (condition?.state === 'running' && condition.reachesStore)
        return favourite === asker.name ? null : this.#nodes[index]!;
    }
    return null;
  }

  /** @param rival A node that asks just before this one if the key is free. */
  #ask(node: Node, nowMs: number, rival: Node | null): void {
    const { ttlMs, delayMs, storePpm } = this.#settings;
    const store = this.#store;
    const storeMs = (nowMs + delayMs) * (1 + storePpm / 1e6);
    const isFree = (): boolean => store.owner === '' || storeMs >= store.untilMs;
    if (rival !== null && isFree()) this.#ask(rival, nowMs, null);
    const ok = store.owner === node.name || isFree();
    if (ok) Object.assign(store, { owner: node.name, untilMs: storeMs + ttlMs });
    node.answer = { atMs: nowMs + 2 * delayMs, ok };
  }
}

function readClock(node: Node, ratePpm: number, nowMs: number): number {
  const { clock } = node;
  const localMs = clock.localMs + (nowMs - clock.sinceMs) * (1 + clock.ratePpm / 1e6);
  if (ratePpm !== clock.ratePpm) node.clock = { ratePpm, sinceMs: nowMs, localMs };
  return localMs;
}

/** Runs the loop with one fault. */
export function naiveLease(options: NaiveOptions): readonly Believed[] {
  const { nodes, fault } = options;
  const loop = new NaiveLoop(
    nodes.map(({ name }) => name),
    options,
  );
  const conditionsWith = (victim: string | null): Condition[] =>
    nodes.map(({ name, ratePpm }) => ({
      state: name === victim && fault.kind === 'pause' ? 'paused' : 'running',
      reachesStore: name !== victim,
      ratePpm,
    }));
  let conditions = conditionsWith(null);
  for (let nowMs = 0; nowMs < options.endMs; nowMs += 1) {
    if (nowMs === fault.atMs) conditions = conditionsWith(loop.leader);
    if (nowMs === fault.atMs + fault.forMs) conditions = conditionsWith(null);
    loop.step(nowMs, conditions);
  }
  return loop.believed;
}

/** How long two or more nodes believed this at the same time, in milliseconds. */
export const overlapMs = (believed: readonly Believed[]): number => coveredMs(believed, 2);
