import { NetworkState } from '../../sim/timeline/network.ts';
import { type Condition, NaiveLoop } from '../../sim/app/naive-lease.ts';
import { endOf } from '../../sim/timeline/failovers.ts';
import type { Fault, Tenure, Timeline } from '../../src/admin/page/timeline.ts';

export const REQUEST_TIMEOUT_MS = 5_000;
const STORE_DELAY_MS = 5;

const SPARED: Partial<Record<Fault['kind'], string>> = {
  degraded: 'delay or loss',
  slow: 'slow links or CPUs',
  other: 'a new address',
};

/** Names a kind of fault in the timeline that the loop's model lacks. Total loss is a cut to it. */
export const sparedFrom = ({ faults }: Timeline): string | undefined =>
  faults.flatMap(({ kind, loss = 0 }) => (loss < 1 && SPARED[kind]) || [])[0];

/**
 * The naive lease loop under the faults of a Bellwether run.
 *
 * Those faults name nodes, so a fault of Bellwether's leader must hit the loop's leader too. The
 * loop therefore starts with Bellwether's first leader, and a race for the free key is won by the
 * node that Bellwether has elected, or is about to.
 */
export class NaiveRun {
  readonly #names: readonly string[];
  readonly #loop: NaiveLoop;
  #nowMs = 0;

  /** @param names The candidates, in the order in which Bellwether's voters prefer them. */
  constructor(names: readonly string[], ttlMs: number) {
    this.#names = names;
    this.#loop = new NaiveLoop(names, {
      ttlMs,
      storePpm: 0,
      delayMs: STORE_DELAY_MS,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      countsItself: false,
    });
  }

  /** Runs to the end of Bellwether's timeline, and returns the loop's. */
  follow(timeline: Timeline): Timeline {
    const [election = ''] = timeline.elections;
    const tenures = timeline.tenures.filter((tenure) => tenure.election === election);
    const lastMs = Math.floor(timeline.toMs);
    this.#nowMs = Math.max(this.#nowMs, Math.ceil(tenures[0]?.fromMs ?? lastMs));
    while (this.#nowMs < lastMs) {
      const nowMs = this.#nowMs;
      const lasts = (span: Fault | Tenure): boolean => span.fromMs <= nowMs && nowMs < endOf(span);
      const conditions = this.#conditionsUnder(timeline.faults.filter(lasts), timeline.nodes);
      const favourites = [...tenures.filter(lasts).map(({ node }) => node), ...this.#names];
      let changeMs = lastMs;
      for (const span of [...timeline.faults, ...tenures])
        for (const edgeMs of [span.fromMs, endOf(span)])
          if (edgeMs > nowMs) changeMs = Math.min(changeMs, edgeMs);
      for (; this.#nowMs < changeMs; this.#nowMs += 1)
        this.#loop.step(this.#nowMs, conditions, favourites);
    }
    return this.#timelineBeside(timeline, election);
  }

  #timelineBeside(timeline: Timeline, election: string): Timeline {
    const tenures = this.#loop.believed.map(({ toMs, ...believed }): Tenure => {
      return { ...believed, election, term: 0, toMs: toMs >= this.#nowMs ? null : toMs };
    });
    const faults = timeline.faults.filter(({ kind }) => kind !== 'waiting');
    const notes = [
      ...faults.map(({ fromMs, text }) => ({ atMs: fromMs, text })),
      ...tenures.flatMap(({ node, fromMs, toMs, isResumed }) => [
        { atMs: fromMs, text: `${node} ${isResumed ? 'goes on' : 'acts'} as the leader` },
        ...(toMs === null ? [] : [{ atMs: toMs, text: `${node} stops` }]),
      ]),
    ].sort((a, b) => a.atMs - b.atMs);
    return {
      ...timeline,
      nodes: timeline.nodes.map((node) => ({ ...node, isVoter: false })),
      elections: [election],
      ...{ tenures, faults, notes, sightings: [], beliefs: [] },
    };
  }

  /** The store is on the largest side of a partition, beside the best connected node. Witnesses count. */
  #conditionsUnder(faults: readonly Fault[], nodes: Timeline['nodes']): Condition[] {
    const names = [...new Set([...this.#names, ...nodes.map(({ name }) => name)])];
    const network = new NetworkState([], faults);
    const areJoined = (a: string, b: string): boolean =>
      !network.harmOf(a, b).isDown && !network.harmOf(b, a).isDown;
    const reach = names.map((a) => names.filter((b) => areJoined(a, b)).length);
    const host = names[reach.lastIndexOf(Math.max(...reach))]!;
    return this.#names.map((name) => {
      const own = faults.filter((fault) => fault.nodes.includes(name));
      const stop = own.find(({ kind }) => kind === 'down' || kind === 'paused')?.kind;
      return {
        state: stop === 'down' || stop === 'paused' ? stop : 'running',
        reachesStore: areJoined(name, host),
        ratePpm: own.find(({ ratePpm }) => ratePpm !== undefined)?.ratePpm ?? 0,
      };
    });
  }
}
