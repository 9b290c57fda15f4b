export const HALF = 500_000;
export const MS = 1_000;

/**
 * The parts of a plan that draw from their own `Dice`. Append new ones and never renumber: existing
 * seeds would give other plans.
 */
export const Part = {
  shape: 1,
  features: 2,
  noise: 3,
  nodes: 4,
  application: 5,
  leaders: 6,
  parts: 7,
  roles: 8,
  names: 10,
  turns: 11,
  /** With this number, no seed that a mutant names has long values. */
  longValues: 8_623,
  /** The first number of a range: `stepsOf` adds the index of each feature. */
  steps: 16,
  order: 66,
  rotation: 67,
  handOn: 68,
  earlierLease: 69,
  disaster: 70,
  diskFull: 72,
  coarseClocks: 76,
  wrongAddress: 73,
  ownSeeds: 74,
  moves: 75,
  otherVoters: 77,
  overlaps: 78,
  witnesses: 79,
  noStateDirs: 80,
  saves: 81,
  replacesVoters: 82,
  replicas: 90,
  platform: 91,
  jobs: 100,
  jobPressures: 101,
  maintenance: 150,
  reboots: 151,
  editedLists: 152,
  massLoss: 153,
  outage: 154,
  dropout: 155,
  deploys: 158,
  notices: 160,
  diskLatency: 200,
  records: 201,
  queues: 202,
  blocks: 203,
  fast: 208,
  slowNetwork: 230,
  focus: 231,
  /** With this number, no seed up to 40 is large, so those that tests name have stayed the same. */
  large: 240,
  slowVoterLink: 241,
  /** With this number, no seed that a mutant names has mixed leases. */
  mixedLeases: 547,
  /** The first number of a range: `sickMachinesOf` adds the index of each fault. */
  sickSteps: 210,
} as const;

/**
 * What a plan can contain. Each plan has each feature with probability one half (swarm testing:
 * Groce et al. 2012).
 */
export const FEATURES = [
  'loss',
  'tail',
  'duplicates',
  'reorder',
  'offsets',
  'late-timers',
  'drift',
  'wall-errors',
  'slow-jobs',
  'two-elections',
  'priorities',
  'crashes',
  'restarts',
  'mass-crash',
  'pauses',
  'suspends',
  'halves',
  'one-way-cuts',
  'isolated-leader',
  'jams',
  'drift-changes',
  'wall-steps',
  'resigns',
  'late-starters',
  'bursts',
  'damage',
  'mtu',
  'bandwidth',
  'slow-partitions',
  'bridges-and-rings',
  'flapping',
  'slow-processors',
  'blocked-loops',
  'leaves',
  'priority-changes',
  'tag-changes',
  'lying-view',
  'silent-hosts',
  'state-dirs',
  'voter-changes',
] as const;
export type Feature = (typeof FEATURES)[number];

/**
 * Features that were added later. Each is drawn from its own `Dice` and appears in a minority of
 * the plans, so that the plans of most existing seeds stayed the same.
 */
export type Extra =
  | 'graceful-restarts'
  | 'overlaps'
  | 'disk-full'
  | 'coarse-clocks'
  | 'moves'
  | 'wrong-addresses'
  | 'own-seeds'
  | 'saves'
  | 'long-values'
  | 'slow-network'
  | 'voter-replacement';
