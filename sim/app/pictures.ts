import type { Plan } from '../plan/plan.ts';
import { timingOf } from '../plan/timings.ts';
import {
  type Believed,
  type Fault,
  type NaiveOptions,
  naiveLease,
  overlapMs,
} from './naive-lease.ts';
import { simulate } from './simulate.ts';

/** A fault that gives a simple lock two leaders at once, and what Bellwether does about it. */
export interface Picture {
  readonly id: string;
  /** The scenario with the fault that both get. */
  readonly scenario: string;
  /** What goes wrong. */
  readonly says: string;
  /** Why the simple lock has two leaders, and why Bellwether has not. */
  readonly naive: string;
  readonly bellwether: string;
  readonly ratePpm: number;
  readonly storePpm: number;
  readonly fault: Fault;
  readonly countsItself: boolean;
  /** The time that a message takes to the store, or back. */
  readonly delayMs: number;
  /** The time that the picture shows. */
  readonly fromMs: number;
  readonly toMs: number;
  /** A text below the rows, at this time. */
  readonly marker: { readonly atMs: number; readonly text: string };
}

export const PICTURES: readonly Picture[] = [
  {
    id: 'partition',
    scenario: 'picture-partition',
    says: 'The leader loses its network for ten seconds.',
    naive:
      'The old leader does not notice. It goes on until its request to the lock server times out, which takes five seconds.',
    bellwether: 'The old leader stops before its time is up, and nobody else can lead before that.',
    ratePpm: 0,
    storePpm: 0,
    fault: { kind: 'cut', atMs: 20_000, forMs: 10_000 },
    countsItself: false,
    delayMs: 1,
    fromMs: 18_000,
    toMs: 34_000,
    marker: { atMs: 20_000, text: 'network lost' },
  },
  {
    id: 'clock-drift',
    scenario: 'picture-clock-drift',
    says: 'The leader loses its network, and its clock runs 5% slow. All other clocks run 5% fast.',
    naive:
      'The old leader does watch the time, but by its slow clock it has some left when the lock server gives the lock away.',
    bellwether:
      'It allows for clocks that are up to 5% wrong, so the old leader stops early enough.',
    ratePpm: -50_000,
    storePpm: 50_000,
    fault: { kind: 'cut', atMs: 20_000, forMs: 10_000 },
    countsItself: true,
    delayMs: 1,
    fromMs: 19_800,
    toMs: 23_000,
    marker: { atMs: 20_000, text: 'network lost' },
  },
  {
    id: 'slow-detection',
    scenario: 'picture-slow-detection',
    says: 'The leader stands still for six seconds, and then goes on: its machine slept, or was overloaded.',
    naive:
      'When the old leader goes on, it still believes that it leads, until the lock server tells it otherwise.',
    bellwether: 'When the old leader goes on, it looks at the time before it does anything else.',
    ratePpm: 0,
    storePpm: 0,
    fault: { kind: 'pause', atMs: 20_000, forMs: 6_000 },
    countsItself: false,
    delayMs: 10,
    fromMs: 25_900,
    toMs: 26_100,
    marker: { atMs: 26_000, text: 'the old leader goes on' },
  },
];

export interface Drawn {
  readonly picture: Picture;
  readonly nodes: readonly string[];
  readonly naive: readonly Believed[];
  readonly bellwether: readonly Believed[];
  readonly naiveOverlapMs: number;
  readonly bellwetherOverlapMs: number;
}

/** Most clients give up earlier, but some never do. */
const REQUEST_TIMEOUT_MS = 5_000;

/** Runs the simple lock and Bellwether with the same fault. @param plan The picture's scenario. */
export async function draw(picture: Picture, plan: Plan): Promise<Drawn> {
  const names = plan.nodes.map(({ name }) => name);
  const options: NaiveOptions = {
    // The first node asks first. So it leads, and the fault hits it.
    nodes: names.map((name, i) => ({
      name,
      ratePpm: i === 0 ? picture.ratePpm : picture.storePpm,
    })),
    ttlMs: timingOf(plan).election.leaseUs / 1000,
    storePpm: picture.storePpm,
    delayMs: picture.delayMs,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    countsItself: picture.countsItself,
    endMs: plan.calmUs / 1000,
    fault: picture.fault,
  };
  const naive = naiveLease(options);
  const { runs } = await simulate({
    scenario: plan,
    resources: {},
    job: ({ signal }) =>
      new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true })),
  });
  const bellwether = runs.flatMap(({ node, fromUs, toUs, stops }) => {
    const pieces: Believed[] = [];
    let fromMs = fromUs / 1000;
    for (const stop of stops) {
      pieces.push({ node, fromMs, toMs: Math.min(stop.fromUs, toUs) / 1000 });
      fromMs = stop.toUs / 1000;
    }
    return [...pieces, { node, fromMs, toMs: toUs / 1000 }].filter(
      (piece) => piece.toMs > piece.fromMs,
    );
  });
  return {
    picture,
    nodes: names,
    naive,
    bellwether,
    naiveOverlapMs: overlapMs(naive),
    bellwetherOverlapMs: overlapMs(bellwether),
  };
}
