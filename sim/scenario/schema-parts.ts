import * as v from 'valibot';
import { DURATION_PATTERN } from '../../src/common/text/duration.ts';
import { nearest } from '../../src/node/options/describe.ts';

/* The building blocks of the scenario schema, and its error messages. */

const DURATION = new RegExp(`^${DURATION_PATTERN}$`);
const RATIO = /^([0-9]+(?:\.[0-9]+)?)(%|ppm)$/;

/**
 * The fields and steps that serve our own tests, and second spellings. Files may have them, as kept
 * failures do, but neither the shipped schema nor an error offers them.
 */
export const OWN_NAMES: ReadonlySet<string> = new Set(
  `disaster earlierLease handOn kill longValues lyingView massLoss maxBlock mixedLeases notices
  observe order otherVoters outage overlap ownSeeds queues records replacesVoters saves
  slowVoterLink slowVoters tag tieSeed witness`.split(/\s+/),
);
const isOffered = (name: string): boolean => !OWN_NAMES.has(name);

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
    return `must be one of ${words.replaceAll('"', '').split(' | ').filter(isOffered).join(', ')}`;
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

type NoList<Schema extends v.GenericSchema> = v.SchemaWithPipe<
  readonly [v.CustomSchema<v.InferInput<Schema>, v.ErrorMessage<v.CustomIssue> | undefined>, Schema]
>;
type Strict<Entries extends v.ObjectEntries> = ReturnType<typeof strict<Entries>>;
/** valibot accepts a list as an object without keys. */
export const noList = <const Schema extends v.GenericSchema>(
  schema: Schema,
  wanted = 'object',
): NoList<Schema> =>
  v.pipe(
    v.custom<v.InferInput<Schema>>(
      (value) => !Array.isArray(value),
      `Invalid input: expected ${wanted}, received array`,
    ),
    schema,
  );
/** valibot reports each missing or extra item, and not that their number is wrong. */
export const pair = <const Item extends v.GenericSchema>(item: Item) =>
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
export const strict = <const Entries extends v.ObjectEntries>(entries: Entries) =>
  v.strictObject(entries, (issue) => {
    const [at] = issue.path ?? [];
    if (at === undefined) return messageOf(issue);
    if (!isUnknownKey(issue))
      return v.safeParse(entries[at.key as string]!, undefined, { message: messageOf }).issues![0]
        .message;
    const unknown = Object.keys(at.input as object).filter((key) => !Object.hasOwn(entries, key));
    return unknown.map((key) => unknownKeyText(key, Object.keys(entries))).join(', ');
  });
function unknownKeyText(key: string, known: readonly string[]): string {
  const meant = nearest(key, known.filter(isOffered));
  return `unknown key "${key}" (${meant === null ? 'remove it' : `did you mean "${meant}"?`})`;
}
export const isUnknownKey = (issue: v.BaseIssue<unknown>): boolean =>
  issue.type === 'strict_object' && issue.expected === 'never';
export const allOf = <const Entries extends v.ObjectEntries>(
  entries: Entries,
): NoList<Strict<Entries>> => noList(strict(entries));
export const someOf = <const Entries extends v.ObjectEntries>(
  entries: Entries,
): NoList<v.SchemaWithPartial<Strict<Entries>, undefined>> => noList(v.partial(strict(entries)));
export const described = <const Schema extends v.GenericSchema>(
  schema: Schema,
  description: string,
) => v.pipe(schema, v.description(description));

export const matching = (pattern: RegExp, message: string) =>
  v.pipe(v.string(), v.regex(pattern, message));
/** A bare number lacks its unit, so it gets the message that shows one. */
const withUnit = (message: string) =>
  v.string((issue) => (typeof issue.input === 'number' ? message : messageOf(issue)));
const SHARE = 'must be a share, such as 5% or 300ppm';
const timeLike = (pattern: RegExp, message: string) =>
  v.pipe(withUnit(message), v.regex(pattern, message));
export const duration = described(
  timeLike(DURATION, 'must be a duration with its unit, such as 250ms or 20s'),
  'a duration: a number with us, ms, s, m, min, h or d',
);
export const ratio = described(
  v.pipe(withUnit(SHARE), v.regex(RATIO, SHARE)),
  'a share: a number with % or ppm',
);
export const ROLES = ['leader', 'old-leader', 'follower'] as const;
/** The roles are listed for an editor's completion. */
export const target = described(
  v.union(
    [v.picklist(ROLES), v.string()],
    'must be the name of a node or a group, or leader, old-leader or follower',
  ),
  'a node (by default `n1`, `n2` …) or a group by its name, or a node by its role at that moment: ' +
    '`leader` leads the first election, `old-leader` is its predecessor, and `follower` does not lead it. ' +
    'If no node has the role, the seed chooses one. A step acts on each node of a group, ' +
    'but `partition`, `cut`, `isolate` and `degrade` take the group as one side.',
);
export const signedMs = timeLike(
  new RegExp(`^[+-]?${DURATION_PATTERN}$`),
  'must be a duration with its unit, and a sign where it goes back, such as -1h',
);
export const signedPpm = matching(
  /^[+-]?[0-9]+(?:\.[0-9]+)?(%|ppm)$/,
  'must be a share with its sign, such as -2%',
);
export const whole = v.pipe(v.number(), v.safeInteger());
export const atLeast = (least: number) => v.pipe(whole, v.minValue(least));
export const between = (least: number, most: number) => v.pipe(atLeast(least), v.maxValue(most));
export const no = v.optional(v.boolean(), false);
