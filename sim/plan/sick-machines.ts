import { Dice } from '../kernel/keyed-random.ts';
import { HALF, MS, Part } from './features.ts';
import type { Plan, Step } from './plan.ts';

/** The features of {@link sickMachinesOf}. */
export type SickFeature =
  | 'disk-latency'
  | 'slow-disks'
  | 'stalled-disks'
  | 'failing-disks'
  | 'power-cuts'
  | 'late-networks'
  | 'clock-jumps'
  | 'restart-chains'
  | 'many-records'
  | 'evictions';

interface Shape {
  readonly nodes: number;
  readonly voters: number;
  readonly elections: number;
  readonly stateDirs: boolean;
  readonly leaseUs: number;
  readonly calmUs: number;
  /** Whether wall clocks may be set in this plan. */
  readonly hasWallSteps: boolean;
}

interface Drawn {
  readonly features: readonly SickFeature[];
  readonly steps: readonly Step[];
  readonly options: Pick<Plan, 'diskUs' | 'records'>;
}

type Draw = (dice: Dice, atUs: number) => Step[];

/** Draws what a sick machine does to saved values, and the load of many names with records. */
export function sickMachinesOf(seed: number, shape: Shape): Drawn {
  const { stateDirs, leaseUs, calmUs } = shape;
  const features: SickFeature[] = [];
  const steps: Step[] = [];
  for (const [part, [feature, ppm, most, draw]] of faultsOf(shape).entries()) {
    const dice = new Dice(seed, Part.sickSteps + part);
    if (!dice.chance(ppm)) continue;
    features.push(feature);
    for (let count = dice.between(1, most); count > 0; count -= 1)
      steps.push(...draw(dice, dice.between(2 * leaseUs, calmUs - 1)));
  }
  const disks = new Dice(seed, Part.diskLatency);
  const diskUs = stateDirs && disks.chance(HALF) ? disks.pick([200, 2 * MS, 20 * MS]) : null;
  if (diskUs !== null) features.push('disk-latency');
  const records = recordsOf(new Dice(seed, Part.records), shape.elections);
  if (records !== null) features.push('many-records');
  if (records?.limit !== undefined) features.push('evictions');
  return {
    features,
    steps: steps.filter(({ atUs }) => atUs < calmUs),
    options: { ...(diskUs !== null && { diskUs }), ...(records !== null && { records }) },
  };
}

/** Few names meet each other's faults more often. Hundreds need many datagrams to be copied. */
function recordsOf(dice: Dice, elections: number): NonNullable<Plan['records']> | null {
  if (!dice.chance(HALF / 2)) return null;
  if (dice.chance(HALF / 2)) return { names: dice.between(100, 400) };
  const limit = elections + 16;
  return dice.chance(HALF / 2) ? { names: 3 * limit, limit } : { names: dice.between(2, 20) };
}

/** Each fault with the share of plans that have it, how often at most, and its steps. */
function faultsOf(shape: Shape): readonly (readonly [SickFeature, number, number, Draw])[] {
  const { nodes, voters, stateDirs, leaseUs, hasWallSteps } = shape;
  const all = Array.from({ length: nodes }, (_, i) => i);
  const aWhile = (dice: Dice): number => dice.between(Math.floor(leaseUs / 20), 4 * leaseUs);
  /** Machines that were bought together fail together. */
  const some = (dice: Dice): readonly number[] =>
    dice.pick([all, dice.some(all, 1), dice.some(all.slice(0, voters), (voters >> 1) + 1)]);
  const onDisks = stateDirs ? 350_000 : 0;
  return [
    [
      'slow-disks',
      onDisks,
      3,
      (dice, atUs) => {
        const forUs = 2 * aWhile(dice);
        const eachUs = dice.between(10 * MS, leaseUs);
        return some(dice).map((node) => ({ atUs, do: 'disk-slow', node, forUs, eachUs }));
      },
    ],
    [
      'stalled-disks',
      onDisks,
      3,
      (dice, atUs) =>
        some(dice).map((node) => ({ atUs, do: 'disk-stalled', node, forUs: aWhile(dice) })),
    ],
    [
      'failing-disks',
      onDisks,
      3,
      (dice, atUs) => {
        const fault = dice.pick(['disk-read-only', 'disk-flaky'] as const);
        return some(dice).map((node) => ({ atUs, do: fault, node, forUs: 2 * aWhile(dice) }));
      },
    ],
    // The disks stall first, so that there are writes to lose.
    [
      'power-cuts',
      onDisks,
      2,
      (dice, atUs) => {
        const forUs = dice.between(MS, leaseUs);
        return some(dice).flatMap((node): Step[] => [
          { atUs, do: 'disk-stalled', node, forUs: forUs + 1 },
          { atUs: atUs + forUs, do: 'power-cut', node, downUs: dice.between(MS, 2 * leaseUs) },
        ]);
      },
    ],
    // Long enough for a voter to give up asking the others (restart.R3).
    [
      'late-networks',
      HALF / 2,
      2,
      (dice, atUs) => {
        const node = dice.between(0, voters - 1);
        const forUs = dice.between(leaseUs, 6 * leaseUs);
        const cut = { isolate: node, company: 0, oneWay: 'no' } as const;
        return dice.chance(HALF / 2)
          ? [{ atUs: 0, do: 'cut', cut, forUs, kind: 'stop' }]
          : [{ atUs, do: 'restart', node, downUs: MS, newAddress: false, offlineUs: forUs }];
      },
    ],
    // Of the size that ends a lease early, which the steps of `wall-steps` seldom have.
    [
      'clock-jumps',
      hasWallSteps ? HALF : 0,
      4,
      (dice, atUs) => {
        const stepMs = dice.between(Math.floor(leaseUs / (4 * MS)), Math.floor((2 * leaseUs) / MS));
        return [{ atUs, do: 'wall', node: 'leader', stepMs }];
      },
    ],
    // A minority misses some saves, and the voters that have them restart one after the other. Each
    // may go on without an answer from that minority, and with a clock that is behind (record.D14).
    [
      'restart-chains',
      voters < 3 ? 0 : stateDirs ? HALF / 8 : 750_000,
      3,
      (dice, atUs) => {
        const away = dice.some(all.slice(0, voters), (voters - 1) >> 1);
        const cut = (others: readonly number[], forUs: number): Step => {
          const sides = [away, others];
          return { atUs, do: 'cut', cut: { sides, oneWay: false }, forUs, kind: 'stop' };
        };
        const others = all.filter((node) => !away.includes(node));
        let restartUs = atUs + dice.between(leaseUs, 2 * leaseUs);
        const steps = [cut(others, restartUs - atUs + dice.between(0, 2 * leaseUs))];
        for (const node of others.filter((one) => one < voters)) {
          const stepMs = hasWallSteps && dice.chance(HALF) ? -dice.between(1_000, 600_000) : 0;
          if (stepMs !== 0) steps.push({ atUs: restartUs, do: 'wall', node, stepMs });
          steps.push({ atUs: restartUs, do: 'restart', node, downUs: MS, newAddress: false });
          if (dice.chance(HALF)) steps.push(cut([node], restartUs - atUs + 2 * aWhile(dice)));
          restartUs += dice.between(0, 2 * leaseUs);
        }
        return steps;
      },
    ],
  ];
}
