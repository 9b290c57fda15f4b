import * as v from 'valibot';
import { ELECTIONS, PARTS } from '../plan/plan.ts';

const DURATION = /^([0-9]+(?:\.[0-9]+)?)(us|ms|s|min|h)$/;
const RATIO = /^([0-9]+(?:\.[0-9]+)?)(%|ppm)$/;

/** Types for which valibot has another name than readers expect. */
const KINDS: Readonly<Record<string, string>> = {
  strict_object: 'object',
  variant: 'object',
  strict_tuple: 'tuple',
  safe_integer: 'int',
};

/** The message for an issue if its rule has no message of its own. */
export function messageOf({
  type,
  expected,
  input,
  path,
  requirement,
}: v.BaseIssue<unknown>): string {
  const words = expected?.replace(/^\(|\)$/g, '') ?? '';
  const received = input === null ? 'null' : Array.isArray(input) ? 'array' : typeof input;
  if (type === 'picklist')
    return words.includes(' | ')
      ? `Invalid option: expected one of ${words.replaceAll(' | ', '|')}`
      : `Invalid input: expected ${words}`;
  if (type === 'variant' && path !== undefined)
    return `must be one of ${words.replaceAll('"', '').replaceAll(' | ', ', ')}`;
  if (type === 'union') return 'Invalid input';
  if (type === 'min_value') return `Too small: expected number to be >=${String(requirement)}`;
  if (type === 'max_value') return `Too big: expected number to be <=${String(requirement)}`;
  if (type === 'min_length')
    return `Too small: expected string to have >=${String(requirement)} characters`;
  if (type === 'safe_integer' && Number.isInteger(input))
    return Number(input) > 0
      ? `Too big: expected int to be <=${Number.MAX_SAFE_INTEGER}`
      : `Too small: expected int to be >=${Number.MIN_SAFE_INTEGER}`;
  return `Invalid input: expected ${KINDS[type] ?? type}, received ${received}`;
}

/** valibot accepts a list as an object without keys. */
const noList = <const Schema extends v.GenericSchema>(schema: Schema, wanted = 'object') =>
  v.pipe(
    v.custom<v.InferInput<Schema>>(
      (value) => !Array.isArray(value),
      `Invalid input: expected ${wanted}, received array`,
    ),
    schema,
  );
/** valibot reports each missing or extra item, and not that their number is wrong. */
const pair = <const Item extends v.GenericSchema>(item: Item) =>
  v.pipe(
    v.custom<[v.InferInput<Item>, v.InferInput<Item>]>(
      (value) => !Array.isArray(value) || value.length === 2,
      ({ input }) =>
        (input as unknown[]).length < 2
          ? 'Too small: expected array to have >=2 items'
          : 'Too big: expected array to have <=2 items',
    ),
    v.strictTuple([item, item]),
  );
/**
 * An object with these keys and no others. valibot reports only the first unknown key, and only the
 * name of a missing one. This schema reports all unknown keys, and what a missing one should have
 * been.
 */
const strict = <const Entries extends v.ObjectEntries>(entries: Entries) =>
  v.strictObject(entries, (issue) => {
    const [at] = issue.path ?? [];
    if (at === undefined) return messageOf(issue);
    if (!isUnknownKey(issue))
      return v.safeParse(entries[at.key as string]!, undefined, { message: messageOf }).issues![0]
        .message;
    const unknown = Object.keys(at.input as object).filter((key) => !Object.hasOwn(entries, key));
    return `there is no ${unknown.map((key) => `"${key}"`).join(', ')}`;
  });
export const isUnknownKey = (issue: v.BaseIssue<unknown>): boolean =>
  issue.type === 'strict_object' && issue.expected === 'never';
const allOf = <const Entries extends v.ObjectEntries>(entries: Entries) => noList(strict(entries));
const someOf = <const Entries extends v.ObjectEntries>(entries: Entries) =>
  noList(v.partial(strict(entries)));
const described = <const Schema extends v.GenericSchema>(schema: Schema, description: string) =>
  v.pipe(schema, v.description(description));

const matching = (pattern: RegExp, message: string) =>
  v.pipe(v.string(), v.regex(pattern, message));
const duration = described(
  matching(DURATION, 'must be a duration with its unit, such as 250ms or 20s'),
  'a duration: a number with us, ms, s, min or h',
);
const ratio = described(
  matching(RATIO, 'must be a share, such as 5% or 300ppm'),
  'a share: a number with % or ppm',
);
const nodeName = matching(/^n[1-9][0-9]*$/, 'must be a node, such as n2');
const target = described(
  v.union([nodeName, v.picklist(['leader', 'old-leader', 'follower'])]),
  'a node, or the one that has this role at that moment',
);
const signedMs = matching(
  /^[+-]?[0-9]+(?:\.[0-9]+)?(us|ms|s|min|h)$/,
  'must be a duration with its unit, and a sign where it goes back, such as -1h',
);
const signedPpm = matching(
  /^[+-]?[0-9]+(?:\.[0-9]+)?(%|ppm)$/,
  'must be a share with its sign, such as -2%',
);
const whole = v.pipe(v.number(), v.safeInteger());
const atLeast = (least: number) => v.pipe(whole, v.minValue(least));
const between = (least: number, most: number) => v.pipe(atLeast(least), v.maxValue(most));
const no = v.optional(v.boolean(), false);

const when = {
  at: v.optional(described(duration, 'when it happens')),
  after: v.optional(
    described(
      allOf({
        event: v.picklist(['elected', 'lost', 'ended', 'failed', 'refused', 'quorum']),
        nth: v.optional(atLeast(1), 1),
        delay: v.optional(duration, '0us'),
      }),
      'instead of `at`: after something happened',
    ),
  ),
  every: v.optional(described(duration, 'with `at`: again and again')),
  until: v.optional(described(duration, 'with `every`')),
};
const election = v.optional(v.string(), 'leader');
const kind = v.optional(v.picklist(['stop', 'jam', 'slow']), 'stop');

const votersChange = someOf({
  add: v.array(nodeName),
  remove: v.array(nodeName),
  replace: noList(v.record(nodeName, nodeName), 'record'),
});

const step = noList(
  v.variant('do', [
    strict({ ...when, do: v.literal('crash'), node: target }),
    strict({ ...when, do: v.literal('start'), node: nodeName, newAddress: no }),
    strict({
      ...when,
      do: v.literal('restart'),
      node: target,
      down: duration,
      newAddress: no,
      offline: v.optional(described(duration, 'its network comes up so long after its process')),
    }),
    strict({ ...when, do: v.literal('power-cut'), node: target, down: duration }),
    strict({ ...when, do: v.literal('leave'), node: target, down: duration }),
    strict({
      ...when,
      do: v.literal('pause'),
      node: target,
      for: duration,
      wakeFirst: v.optional(v.picklist(['timers', 'datagrams']), 'timers'),
    }),
    strict({ ...when, do: v.literal('block'), node: target, for: duration }),
    strict({ ...when, do: v.literal('slow'), node: target, for: duration, each: duration }),
    strict({ ...when, do: v.literal('suspend'), node: target, for: duration }),
    strict({
      ...when,
      do: v.literal('isolate'),
      node: target,
      for: duration,
      company: v.optional(atLeast(0), 0),
      oneWay: v.optional(v.picklist(['no', 'mute', 'deaf']), 'no'),
      kind,
    }),
    strict({
      ...when,
      do: v.literal('cut'),
      for: duration,
      sides: pair(v.array(nodeName)),
      oneWay: no,
      kind,
    }),
    strict({
      ...when,
      do: v.literal('cut-links'),
      for: duration,
      links: v.array(pair(nodeName)),
      kind,
    }),
    strict({ ...when, do: v.literal('drift'), node: nodeName, rate: signedPpm }),
    strict({ ...when, do: v.literal('wall'), node: target, step: signedMs }),
    strict({ ...when, do: v.literal('resign'), node: target, election }),
    strict({
      ...when,
      do: v.literal('handover'),
      node: target,
      election,
      to: v.optional(v.nullable(nodeName), null),
    }),
    strict({
      ...when,
      do: v.literal('priority'),
      node: target,
      election,
      priority: between(-1000, 1000),
    }),
    strict({ ...when, do: v.literal('tag'), node: target, value: whole }),
    strict({
      ...when,
      do: v.literal('move'),
      node: target,
      noticed: described(no, 'the process is told of its new address, a second later'),
    }),
    strict({ ...when, do: v.literal('voters'), node: target, change: votersChange }),
    strict({ ...when, do: v.literal('overlap'), node: target, for: duration }),
    strict({ ...when, do: v.literal('disk-full'), node: target, for: duration }),
    strict({ ...when, do: v.literal('disk-read-only'), node: target, for: duration }),
    strict({ ...when, do: v.literal('disk-stalled'), node: target, for: duration }),
    strict({ ...when, do: v.literal('disk-flaky'), node: target, for: duration }),
    strict({ ...when, do: v.literal('disk-slow'), node: target, for: duration, each: duration }),
  ]),
);
export type StepIn = v.InferOutput<typeof step>;

const network = someOf({
  delay: duration,
  jitter: duration,
  offset: duration,
  tail: ratio,
  tailUpTo: duration,
  loss: ratio,
  bursts: ratio,
  burst: duration,
  damage: ratio,
  mtu: whole,
  bandwidth: described(whole, 'bits per second'),
  duplicates: ratio,
  duplicateAfter: duration,
  reorder: ratio,
  reorderBy: duration,
  lateTimers: duration,
});

export const node = someOf({
  rate: signedPpm,
  wall: signedMs,
  wallDrifts: v.boolean(),
  wallTick: described(duration, 'how coarsely the wall clock counts'),
  uptimeTick: described(duration, 'how coarsely the uptime counts'),
  priority: whole,
  witness: v.boolean(),
  noStateDir: v.boolean(),
  wrongAddress: v.boolean(),
  start: duration,
});

export const scenarioSchema = v.pipe(
  allOf({
    $schema: v.optional(v.string()),
    name: matching(/^[a-z0-9-]+$/, 'must be lower-case words with hyphens'),
    question: described(
      v.pipe(v.string(), v.minLength(10)),
      'the question that it answers, as a user would ask it',
    ),
    answer: v.optional(
      described(
        v.string(),
        'the answer, true whenever the run passes; {takeoverMs} is replaced by that measure, {tenures leader} by so many leaders',
      ),
    ),
    preset: v.optional(v.picklist(['loopback', 'lan']), 'lan'),
    seed: v.optional(atLeast(0), 1),
    nodes: v.union([between(1, 64), v.array(node)]),
    voters: between(1, 31),
    elections: v.optional(v.array(v.picklist(ELECTIONS)), ['leader']),
    parts: v.optional(
      described(
        v.array(v.picklist(PARTS)),
        'names that are led once in every part of a partitioned cluster',
      ),
      [],
    ),
    network: v.optional(network, {}),
    jobs: v.optional(
      allOf({
        settleNow: v.optional(ratio, '100%'),
        settleNever: v.optional(ratio, '0%'),
        settleWithin: v.optional(duration, '0us'),
        standAgainWithin: v.optional(duration, '0us'),
      }),
    ),
    stateDirs: described(
      no,
      'nodes have state directories: voters remember terms and records, and who votes can change',
    ),
    maxBlock: v.optional(
      described(duration, "the nodes' maxBlockMs: the step block then stops only the application"),
    ),
    diskWrite: v.optional(
      described(duration, 'how long a write to a healthy disk takes on average'),
    ),
    turns: v.optional(
      described(
        someOf({ preemptAfter: duration, maxTenure: duration }),
        'when a leader makes room: for a candidate of higher priority that has waited for so long, and for the next candidate after it has led for so long',
      ),
    ),
    handOn: described(no, 'a node that leaves hands its holds on to its next process'),
    earlierLease: v.optional(
      described(
        duration,
        'the lease of every node’s first process, longer than that of the preset',
      ),
    ),
    order: v.optional(
      described(
        someOf({ groups: between(1, 12) }),
        'how candidates of equal priority are ordered: the elections are in so many groups',
      ),
    ),
    disaster: described(
      no,
      'at the end a majority of the voters is gone for good, and the others are forced to go on',
    ),
    ownSeeds: described(
      no,
      'each node finds itself among its seeds, at an address that it does not claim',
    ),
    saves: described(no, 'leaders save values for the next leader'),
    records: v.optional(
      described(
        allOf({ names: between(1, 10_000), limit: v.optional(atLeast(16)) }),
        'all nodes read, save and delete values under short locks on so many names; voters keep at most `limit`',
      ),
    ),
    queues: described(no, 'candidates of equal priority queue by the age of their bids'),
    replacesVoters: described(
      no,
      'the cluster replaces dead voters by itself; needs stateDirs on all nodes',
    ),
    otherVoters: described(
      no,
      'at the end some nodes are started again with lists of voters of their own, and must be refused',
    ),
    lyingView: no,
    silentHosts: no,
    steps: v.optional(v.array(step), []),
    duration: described(duration, 'how long things go wrong; then the cluster must become whole'),
    expect: v.optional(
      v.array(
        allOf({
          measure: v.string(),
          atLeast: v.optional(v.number()),
          atMost: v.optional(v.number()),
        }),
      ),
      [],
    ),
    marks: v.optional(described(v.array(v.string()), 'rare events that must have happened'), []),
  }),
  v.description('A Bellwether simulator scenario'),
);

export type Scenario = v.InferInput<typeof scenarioSchema>;
