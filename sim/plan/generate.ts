import { Dice, Domain, keyed } from '../kernel/keyed-random.ts';
import {
  type ApplicationPlan,
  CALM_APPLICATION,
  ELECTIONS,
  type Noise,
  type NodePlan,
  PARTS,
  type Plan,
  type TimingName,
} from './plan.ts';
import { blocksOf } from './blocks.ts';
import { withReplicas } from './deployment.ts';
import { type Extra, FEATURES, type Feature, HALF, MS, Part } from './features.ts';
import { sickMachinesOf } from './sick-machines.ts';
import { stepsOf } from './steps.ts';
import { convergenceUs, timingOf } from './timings.ts';

type Ticks = Pick<NodePlan, 'wallTickUs' | 'uptimeTickUs'>;

export interface Wanted {
  /** From 1 to 9; default: drawn from the seed. Raised to `voters` if that is higher. */
  readonly nodes?: number | undefined;
  readonly voters?: number | undefined;
  readonly timing?: TimingName | undefined;
  /** Length of the chaos, the phase with faults, in µs. Default: 40 leases, or 10 if large. */
  readonly chaosUs?: number | undefined;
  /** Whether the nodes are replicas that come and go. */
  readonly hasReplicas?: boolean | undefined;
  /** Whether one seed in 25 may draw 17 to 24 nodes. Default: true, except for replicas. */
  readonly mayBeLarge?: boolean | undefined;
}

/** The smallest and the largest number of nodes that most seeds draw. */
export const NODES_DRAWN = [3, 7] as const;
/** The same for a large plan. Several rules begin above 16 members. */
const LARGE_NODES_DRAWN = [17, 24] as const;
const LARGE_PPM = 40_000;
/** So short a chaos keeps a large run cheap, and ends while the rules for a start still apply. */
const LARGE_CHAOS_LEASES = 10;

/** @returns Null if the plan is not large. */
function largeSizeOf(seed: number, wanted: Wanted): number | null {
  const { nodes, hasReplicas = false, mayBeLarge = !hasReplicas } = wanted;
  const dice = new Dice(seed, Part.large);
  const isLarge = nodes === undefined && mayBeLarge && dice.chance(LARGE_PPM);
  return isLarge ? dice.between(...LARGE_NODES_DRAWN) : null;
}

/**
 * Draws the plan of a whole run: first its features, then their strength, then the times of all
 * steps.
 */
export function planOf(seed: number, wanted: Wanted = {}): Plan {
  const shape = new Dice(seed, Part.shape);
  const production = new Dice(seed, Part.fast).chance(HALF) ? 'fast' : 'lan';
  const timing = wanted.timing ?? (shape.chance(750_000) ? 'loopback' : production);
  const largeSize = largeSizeOf(seed, wanted);
  const size = wanted.nodes ?? largeSize ?? shape.between(...NODES_DRAWN);
  const nodes = Math.max(size, wanted.voters ?? 1);
  const odd = (most: number): number => (most % 2 === 0 ? most - 1 : most);
  const voters = wanted.voters ?? Math.max(1, odd(Math.min(nodes, shape.chance(HALF) ? 3 : 5)));
  const dice = new Dice(seed, Part.features);
  const present = new Set<Feature>(FEATURES.filter(() => dice.chance(HALF)));
  const { leaseUs, driftPpm } = timingOf({ timing }).election;
  const calmUs = wanted.chaosUs ?? (largeSize === null ? 40 : LARGE_CHAOS_LEASES) * leaseUs;
  // Has its own `Dice`, because a new feature must not change the plans of existing seeds.
  const many = new Dice(seed, Part.names).chance(HALF / 8);
  const elections = ELECTIONS.slice(
    0,
    many ? ELECTIONS.length : present.has('two-elections') ? 2 : 1,
  );
  const roles = new Dice(seed, Part.roles);
  const witness = voters >= 3 && roles.chance(HALF / 2) ? roles.between(0, voters - 1) : -1;
  const moreRoles = new Dice(seed, Part.witnesses);
  const hasMore = moreRoles.chance(HALF / 2);
  const witnesses = Array.from({ length: nodes }, (_, i) => {
    const isMore = hasMore && moreRoles.chance(HALF / 2);
    return i === witness || (witness >= 0 && isMore);
  });
  // Some node must be able to lead.
  if (witnesses.every(Boolean)) witnesses[(witness + 1) % nodes] = false;
  const turns = stepDownsOf(seed, present, leaseUs);
  const stateDirs = present.has('state-dirs') || present.has('voter-changes');
  const more = moreOf(seed, {
    leaseUs,
    stateDirs,
    votersChange: present.has('voter-changes'),
  });
  const without = new Dice(seed, Part.noStateDirs);
  const isMixed = stateDirs && !present.has('voter-changes') && without.chance(HALF / 2);
  const forgetful = Array.from({ length: nodes }, () => isMixed && without.chance(HALF));
  const extras = new Set<Extra>();
  if (more.handOn === true) extras.add('graceful-restarts');
  if (stateDirs && new Dice(seed, Part.diskFull).chance(HALF / 2)) extras.add('disk-full');
  // Two processes cannot have one state directory.
  if (!stateDirs && new Dice(seed, Part.overlaps).chance(HALF / 2)) extras.add('overlaps');
  const ticks = ticksOf(seed, present);
  if (ticks !== null) extras.add('coarse-clocks');
  const wrong = new Dice(seed, Part.wrongAddress);
  if (wrong.chance(HALF / 4)) extras.add('wrong-addresses');
  const isWrong = Array.from(
    { length: nodes },
    (_, i) => wrong.chance(HALF / 2) || i === seed % nodes,
  );
  if (new Dice(seed, Part.ownSeeds).chance(HALF / 4)) extras.add('own-seeds');
  if (new Dice(seed, Part.saves).chance(HALF)) extras.add('saves');
  const mayReplace = stateDirs && !isMixed && more.earlierGrantUs === undefined;
  if (mayReplace && new Dice(seed, Part.replacesVoters).chance(HALF))
    extras.add('voter-replacement');
  if (new Dice(seed, Part.moves).chance(HALF / 4)) extras.add('moves');
  const slow = new Dice(seed, Part.slowNetwork);
  if (slow.chance(HALF / 8)) extras.add('slow-network');
  const queues = new Dice(seed, Part.queues).chance(HALF);
  const hasWallSteps = present.has('wall-steps');
  const sick = sickMachinesOf(seed, {
    nodes,
    voters,
    stateDirs,
    leaseUs,
    calmUs,
    hasWallSteps,
    elections: elections.length,
  });
  const hasValues = extras.has('saves') || sick.options.records !== undefined;
  if (hasValues && new Dice(seed, Part.longValues).chance(HALF)) extras.add('long-values');
  const blocks = blocksOf(seed, leaseUs, calmUs);
  const scale = { leaseUs, driftPpm, calmUs, elections };
  const steps = stepsOf(seed, nodes, voters, new Set([...present, ...extras]), scale);
  const plan: Omit<Plan, 'endUs'> = {
    seed,
    timing,
    voters,
    elections,
    ...(new Dice(seed, Part.parts).chance(HALF / 2) ? { parts: [...PARTS] } : {}),
    nodes: nodesOf(seed, nodes, present, driftPpm, leaseUs).map((node, i) => ({
      ...node,
      ...ticks,
      ...(witnesses[i] === true ? { witness: true } : {}),
      ...(forgetful[i] ? { hasNoStateDir: true } : {}),
      ...(extras.has('wrong-addresses') && isWrong[i] ? { hasWrongAddress: true } : {}),
    })),
    ...(extras.has('own-seeds') ? { ownSeeds: true } : {}),
    ...(extras.has('saves') ? { saves: true } : {}),
    ...(extras.has('long-values') ? { longValues: true } : {}),
    ...(extras.has('voter-replacement') ? { replacesVoters: true } : {}),
    noise: {
      ...noiseOf(seed, present, leaseUs),
      // From round trips that a lease bears easily to those with which nobody is ever elected.
      ...(extras.has('slow-network') && { baseUs: slow.between(leaseUs / 20, leaseUs / 2) }),
    },
    application: applicationOf(seed, present, leaseUs),
    steps: [...steps, ...sick.steps, ...blocks.steps].sort((a, b) => a.atUs - b.atUs),
    ...sick.options,
    ...blocks.options,
    ...(queues ? { queues } : {}),
    ...(stateDirs ? { stateDirs: true } : {}),
    ...more,
    ...(keyed(seed, Domain.ending, 60, 0) % 2 === 1 && { slowVoters: true }),
    ...(largeSize !== null && { slowVoterLink: true }),
    outage: true,
    massLoss: true,
    notices: true,
    ...(turns === null ? {} : { turns }),
    lyingView: present.has('lying-view'),
    silentHosts: present.has('silent-hosts'),
    calmUs,
    features: [
      ...present,
      ...(many ? ['many-names'] : []),
      ...(turns === null ? [] : [turns.preemptAfterUs === undefined ? 'rotation' : 'turns']),
      ...MORE.filter(([, isIn]) => isIn(more)).map(([name]) => name),
      ...extras,
      ...sick.features,
      ...blocks.features,
      ...(queues ? ['queues'] : []),
      ...(largeSize === null ? [] : ['large']),
    ],
  };
  const whole = wanted.hasReplicas === true ? withReplicas(plan) : plan;
  const { viewUs, leaderUs } = convergenceUs({ ...whole, endUs: 0 });
  return { ...whole, endUs: calmUs + Math.max(viewUs, leaderUs) };
}

type More = Pick<
  Plan,
  'order' | 'handOn' | 'earlierGrantUs' | 'mixedLeasesUs' | 'disaster' | 'otherVoters'
>;

/** The name that each of these options has in `Plan.features`. */
const MORE: readonly (readonly [string, (more: More) => boolean])[] = [
  ['groups', ({ order }) => order?.groups !== undefined],
  ['hand-on', ({ handOn }) => handOn === true],
  ['earlier-lease', ({ earlierGrantUs }) => earlierGrantUs !== undefined],
  ['mixed-leases', ({ mixedLeasesUs }) => mixedLeasesUs !== undefined],
  ['disaster', ({ disaster }) => disaster === true],
  ['other-voters', ({ otherVoters }) => otherVoters === true],
];

interface Shape {
  readonly leaseUs: number;
  readonly stateDirs: boolean;
  readonly votersChange: boolean;
}

/**
 * Draws options that need certain others, as an operator would choose them. `Plan` explains each.
 */
function moreOf(seed: number, { leaseUs, stateDirs, votersChange }: Shape): More {
  const dice = (part: number): Dice => new Dice(seed, part);
  const orders = dice(Part.order);
  const isOrdered = orders.chance(HALF / 2);
  const groups = orders.between(0, 3);
  const earlier = dice(Part.earlierLease);
  const isEarlier = earlier.chance(HALF / 4) && !votersChange;
  const mixed = dice(Part.mixedLeases);
  const isMixed = mixed.chance(HALF / 2) && !isEarlier;
  return {
    ...(isOrdered && groups > 0 ? { order: { groups } } : {}),
    ...(stateDirs && dice(Part.handOn).chance(HALF) ? { handOn: true } : {}),
    ...(isEarlier
      ? {
          earlierGrantUs:
            MS *
            earlier.between(Math.floor((5 * leaseUs) / (4 * MS)), Math.floor((2 * leaseUs) / MS)),
        }
      : {}),
    ...(isMixed ? { mixedLeasesUs: mixed.between(2, 4) * leaseUs } : {}),
    ...(stateDirs && dice(Part.disaster).chance(HALF / 2) ? { disaster: true } : {}),
    ...(dice(Part.otherVoters).chance(HALF / 4) ? { otherVoters: true } : {}),
  };
}

/**
 * When leaders step down by choice. If priorities differ, one plan in four has leaders that yield
 * to candidates of higher priority, and half of those also rotate leaders. Of all other plans, one
 * in eight only rotates leaders.
 */
function stepDownsOf(
  seed: number,
  present: ReadonlySet<Feature>,
  leaseUs: number,
): NonNullable<Plan['turns']> | null {
  const dice = new Dice(seed, Part.turns);
  if (!dice.chance(HALF / 2) || (!present.has('priorities') && !present.has('priority-changes'))) {
    const rotation = new Dice(seed, Part.rotation);
    return rotation.chance(HALF / 4)
      ? { maxTenureUs: rotation.between(leaseUs, 8 * leaseUs) }
      : null;
  }
  const preemptAfterUs = dice.between(0, 2 * leaseUs);
  return dice.chance(HALF)
    ? { preemptAfterUs, maxTenureUs: dice.between(leaseUs, 8 * leaseUs) }
    : { preemptAfterUs };
}

function nodesOf(
  seed: number,
  count: number,
  present: ReadonlySet<Feature>,
  driftPpm: number,
  leaseUs: number,
): NodePlan[] {
  const dice = new Dice(seed, Part.nodes);
  return Array.from({ length: count }, (_, i) => ({
    name: `n${i + 1}`,
    // Half of the clocks drift by exactly the allowed maximum, where arithmetic is most likely to
    // break.
    ratePpm: !present.has('drift')
      ? 0
      : dice.chance(HALF)
        ? dice.pick([-driftPpm, driftPpm])
        : dice.between(-driftPpm, driftPpm),
    wallMs: present.has('wall-errors') ? dice.between(-3_600_000, 3_600_000) : 0,
    wallDrifts: dice.chance(HALF),
    priority: present.has('priorities') ? dice.between(-2, 2) : 0,
    startUs: present.has('late-starters') ? dice.between(0, 4 * leaseUs) : dice.between(0, 50 * MS),
  }));
}

/**
 * In one plan of eight, clocks are as coarse as on systems other than Linux. If the uptime counts
 * whole seconds, only the wall clock reveals a suspend in time, and it must not be set back
 * meanwhile (A2). Such an uptime is therefore never combined with both suspends and steps of the
 * wall clock.
 */
function ticksOf(seed: number, present: ReadonlySet<Feature>): Ticks | null {
  const dice = new Dice(seed, Part.coarseClocks);
  if (!dice.chance(HALF / 4)) return null;
  const bothHappen = present.has('suspends') && present.has('wall-steps');
  return {
    wallTickUs: dice.pick([MS, 10 * MS, 15_625]),
    uptimeTickUs: bothHappen ? 10 * MS : dice.pick([10 * MS, 1_000 * MS]),
  };
}

function noiseOf(seed: number, present: ReadonlySet<Feature>, leaseUs: number): Noise {
  const dice = new Dice(seed, Part.noise);
  const has = (feature: Feature, least: number, most: number): number => {
    const drawn = dice.between(least, most);
    return present.has(feature) ? drawn : 0;
  };
  return {
    baseUs: dice.between(50, 5 * MS),
    jitterUs: dice.pick([100, MS, 10 * MS, 40 * MS]),
    offsetUs: has('offsets', MS, 60 * MS),
    tailPpm: has('tail', 1_000, 60_000),
    tailUs: dice.pick([Math.floor(leaseUs / 2), leaseUs, 3 * leaseUs]),
    lossPpm: has('loss', 1_000, 300_000),
    burstPpm: has('bursts', 5_000, 80_000),
    burstUs: dice.between(20 * MS, 600 * MS),
    damagePpm: has('damage', 1_000, 50_000),
    mtuBytes: has('mtu', 700, 1_400),
    bandwidthBps: has('bandwidth', 100_000, 2_000_000),
    duplicatePpm: has('duplicates', 1_000, 200_000),
    duplicateUs: dice.pick([MS, 20 * MS, leaseUs]),
    reorderPpm: has('reorder', 1_000, 200_000),
    reorderUs: dice.between(MS, 100 * MS),
    latenessUs: has('late-timers', MS, 120 * MS),
  };
}

function applicationOf(
  seed: number,
  present: ReadonlySet<Feature>,
  leaseUs: number,
): ApplicationPlan {
  if (!present.has('slow-jobs')) return CALM_APPLICATION;
  const dice = new Dice(seed, Part.application);
  return {
    settleNowPpm: dice.between(0, 600_000),
    settleNeverPpm: dice.between(0, 300_000),
    settleMaxUs: dice.between(MS, 3 * leaseUs),
    standMaxUs: dice.between(MS, leaseUs),
  };
}
