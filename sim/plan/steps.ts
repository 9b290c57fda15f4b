import type { VotersChange } from '../../src/election/reconfiguration/configuration.ts';
import { Dice } from '../kernel/keyed-random.ts';
import { type Extra, type Feature, HALF, MS, Part } from './features.ts';
import type { CutKind, Step, Target } from './plan.ts';

interface Scale {
  readonly leaseUs: number;
  readonly driftPpm: number;
  readonly calmUs: number;
  readonly elections: readonly string[];
}

/** Draws the steps of one occurrence of a feature at `atUs`. */
type Draw = (dice: Dice, atUs: number) => Step[];

/** Draws the steps of every present feature, at random times during the chaos. */
export function stepsOf(
  seed: number,
  nodes: number,
  voters: number,
  present: ReadonlySet<Feature | Extra>,
  scale: Scale,
): Step[] {
  const { leaseUs, driftPpm, calmUs, elections } = scale;
  const indices = Array.from({ length: nodes }, (_, i) => i);
  const target = (dice: Dice): Target => (dice.chance(HALF) ? 'leader' : dice.pick(indices));
  const cutKind = (dice: Dice): CutKind => {
    const [jam, slow] = [dice.chance(HALF), dice.chance(HALF)];
    return jam && present.has('jams')
      ? 'jam'
      : slow && present.has('slow-partitions')
        ? 'slow'
        : 'stop';
  };
  const aWhile = (dice: Dice): number => dice.between(Math.floor(leaseUs / 20), 4 * leaseUs);
  const sides = (dice: Dice, small: number): readonly [readonly number[], readonly number[]] => {
    const inside = dice.some(indices, small);
    return [inside, indices.filter((i) => !inside.includes(i))];
  };
  const features: readonly (readonly [Feature | Extra, number, Draw])[] = [
    [
      'crashes',
      4,
      (dice, atUs) => {
        const node = dice.pick(indices);
        return [
          { atUs, do: 'crash', node },
          { atUs: atUs + aWhile(dice), do: 'start', node, newAddress: dice.chance(HALF) },
        ];
      },
    ],
    // Down for less than `leaseUs`: the voter returns while its earlier grants still run.
    [
      'restarts',
      6,
      (dice, atUs) => [
        {
          atUs,
          do: 'restart',
          node: dice.chance(300_000) ? 'leader' : dice.between(0, voters - 1),
          downUs: dice.between(MS, leaseUs),
          newAddress: dice.chance(250_000),
        },
      ],
    ],
    [
      'mass-crash',
      1,
      (dice, atUs) => {
        const downUs = dice.between(MS, 2 * leaseUs);
        return indices.map((node): Step => ({
          atUs,
          do: 'restart',
          node,
          downUs: downUs + dice.between(0, 300 * MS),
          newAddress: false,
        }));
      },
    ],
    [
      'pauses',
      5,
      (dice, atUs) => [
        {
          atUs,
          do: 'pause',
          node: target(dice),
          forUs: aWhile(dice),
          wakeFirst: dice.chance(750_000) ? 'timers' : 'datagrams',
        },
      ],
    ],
    [
      'suspends',
      3,
      (dice, atUs) => [{ atUs, do: 'suspend', node: target(dice), forUs: aWhile(dice) }],
    ],
    [
      'halves',
      3,
      (dice, atUs) => [
        {
          atUs,
          do: 'cut',
          cut: { sides: sides(dice, Math.max(1, nodes >> 1)), oneWay: false },
          forUs: aWhile(dice),
          kind: cutKind(dice),
        },
      ],
    ],
    [
      'one-way-cuts',
      4,
      (dice, atUs) => [
        {
          atUs,
          do: 'cut',
          cut: { sides: sides(dice, dice.between(1, Math.max(1, nodes - 1))), oneWay: true },
          forUs: aWhile(dice),
          kind: 'stop',
        },
      ],
    ],
    [
      'isolated-leader',
      3,
      (dice, atUs) => [
        {
          atUs,
          do: 'cut',
          cut: {
            isolate: 'leader',
            company: dice.between(0, (voters - 1) >> 1),
            oneWay: dice.pick(['no', 'no', 'mute', 'deaf'] as const),
          },
          forUs: dice.between(leaseUs, 5 * leaseUs),
          kind: cutKind(dice),
        },
      ],
    ],
    [
      'drift-changes',
      4,
      (dice, atUs) => [
        {
          atUs,
          do: 'drift',
          node: dice.pick(indices),
          ratePpm: dice.pick([-driftPpm, driftPpm, 0]),
        },
      ],
    ],
    [
      'wall-steps',
      4,
      (dice, atUs) => [
        {
          atUs,
          do: 'wall',
          node: target(dice),
          stepMs: dice.pick([1, -1]) * dice.pick([3, 20, 200, 3_600_000]),
        },
      ],
    ],
    [
      'resigns',
      5,
      (dice, atUs) => {
        const handover = dice.chance(HALF);
        return [
          {
            atUs,
            do: 'resign',
            node: 'leader',
            election: dice.pick(elections),
            reason: handover ? 'handover' : 'released',
            to: handover && dice.chance(HALF) ? dice.pick(indices) : null,
          },
        ];
      },
    ],
    [
      'bridges-and-rings',
      2,
      (dice, atUs) => [
        {
          atUs,
          do: 'cut',
          cut: { links: dice.chance(HALF) ? bridge(indices, dice.pick(indices)) : ring(indices) },
          forUs: aWhile(dice),
          kind: 'stop',
        },
      ],
    ],
    [
      'flapping',
      2,
      (dice, atUs) => {
        const cut = { sides: sides(dice, 1), oneWay: dice.chance(HALF) };
        const periodUs = dice.between(Math.floor(leaseUs / 10), leaseUs);
        return Array.from({ length: 6 }, (_, i): Step => ({
          atUs: atUs + 2 * i * periodUs,
          do: 'cut',
          cut,
          forUs: periodUs,
          kind: 'stop',
        }));
      },
    ],
    [
      'slow-processors',
      3,
      (dice, atUs) => [
        {
          atUs,
          do: 'slow',
          node: target(dice),
          forUs: aWhile(dice),
          eachUs: dice.between(MS, 25 * MS),
        },
      ],
    ],
    [
      'blocked-loops',
      3,
      (dice, atUs) => [
        {
          atUs,
          do: 'pause',
          node: target(dice),
          forUs: dice.between(5 * MS, 2 * leaseUs),
          wakeFirst: 'timers',
          why: 'blocked',
        },
      ],
    ],
    [
      'leaves',
      3,
      (dice, atUs) => [{ atUs, do: 'leave', node: target(dice), downUs: aWhile(dice) }],
    ],
    [
      'priority-changes',
      4,
      (dice, atUs) => [
        {
          atUs,
          do: 'priority',
          node: target(dice),
          election: dice.pick(elections),
          priority: dice.between(-5, 5),
        },
      ],
    ],
    [
      'tag-changes',
      6,
      (dice, atUs) => [{ atUs, do: 'tag', node: dice.pick(indices), value: dice.between(0, 999) }],
    ],
    [
      'voter-changes',
      6,
      (dice, atUs) => [
        {
          atUs,
          do: 'voters',
          node: target(dice),
          change: changeOf(
            dice,
            indices.map((i) => `n${i + 1}`),
          ),
        },
      ],
    ],
    // As in a rolling update: a voter shuts down gracefully and returns while its earlier grants
    // still run.
    [
      'graceful-restarts',
      6,
      (dice, atUs) => [
        {
          atUs,
          do: 'leave',
          node: dice.chance(300_000) ? 'leader' : dice.pick(indices),
          downUs: dice.between(MS, leaseUs),
        },
      ],
    ],
    [
      'overlaps',
      2,
      (dice, atUs) => [{ atUs, do: 'overlap', node: target(dice), forUs: aWhile(dice) }],
    ],
    [
      'disk-full',
      4,
      (dice, atUs) => [{ atUs, do: 'disk-full', node: dice.pick(indices), forUs: aWhile(dice) }],
    ],
    [
      'moves',
      3,
      (dice, atUs) => [{ atUs, do: 'move', node: target(dice), isNoticed: dice.chance(HALF) }],
    ],
  ];
  const steps: Step[] = [];
  for (const [part, [feature, most, draw]] of features.entries()) {
    const dice = new Dice(seed, Part.steps + part);
    const count = dice.between(1, most);
    if (present.has(feature))
      for (let i = 0; i < count; i += 1)
        steps.push(...draw(dice, dice.between(2 * leaseUs, calmUs - 1)));
  }
  return steps.filter(({ atUs }) => atUs < calmUs).sort((a, b) => a.atUs - b.atUs);
}

/** Draws a change that may make no sense: it can name voters, other nodes, and dead ones. */
function changeOf(dice: Dice, names: readonly string[]): VotersChange {
  const [one, other] = [dice.pick(names), dice.pick(names)];
  switch (dice.between(0, 3)) {
    case 0:
      return { add: [one] };
    case 1:
      return { remove: [one] };
    case 2:
      return { replace: { [one]: other } };
    default:
      return { add: [one], remove: [other] };
  }
}

type Links = readonly (readonly [number, number])[];

/** Two halves that do not reach each other, and one node that reaches both. */
function bridge(indices: readonly number[], between: number): Links {
  const half = (i: number): boolean => i < indices.length / 2;
  return indices.flatMap((a) =>
    indices
      .filter((b) => a !== b && a !== between && b !== between && half(a) !== half(b))
      .map((b) => [a, b] as const),
  );
}

/** Each node reaches only its two neighbours. */
function ring(indices: readonly number[]): Links {
  const n = indices.length;
  return indices.flatMap((a) =>
    indices
      .filter((b) => a !== b && (a + 1) % n !== b && (b + 1) % n !== a)
      .map((b) => [a, b] as const),
  );
}
