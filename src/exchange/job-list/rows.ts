import { hash32 } from '../../common/hash.ts';
import { shortText } from '../../common/text/short-text.ts';
import { stringBytes } from '../../common/wire/wire-size.ts';
import type { WireRow } from './wire-row.ts';

/** What a row can say. Readers skip the kinds that they do not know. */
export const ROW_KINDS = {
  job: 'the node has this worker, schedule or distribution',
  schedule: 'that job is a schedule',
  item: 'this election, whose name has a hash, is that of `item`; the node tells only those who ask',
  crashed: 'the job has just crashed on the node',
  forgotten: 'the job is no longer wanted',
  dying: 'the node closes after an uncaught exception',
  throws: 'this worker or item has failed `count` times on the node, and not worked there since',
  relapses: 'it keeps failing after varying times, and its present try may yet fail too',
  'run-failed': 'the last run of this schedule on the node has failed, just now or in this tenure',
  blocked: 'the node leads the job, but its application has not begun it',
  'long-block': 'its event loop has been blocked for `count` ms or more, and it leads `kept`',
  stopping: 'the job was told to stop, and keeps its lease although the drain is over',
  'stands-back':
    'the node stands back from the job, or from all jobs, for `cause` and `until` then',
  untaken: '`member` has `count` times not taken the job, so the node offers it none `until` then',
  shaken:
    'within the last minute, the node was paused or had no quorum, or this job’s health check has failed; `count` is 2 if that went on for ten seconds',
  kept: 'the job has not moved, although the node is cordoned',
  moved: 'the node is cordoned, its work has left, and it watches the successors',
  unstored: 'the node could not store its last cordon or uncordon',
  differs: 'the node gives this schedule another expression or zone than its leader',
  crontab: 'the node has `problem` with this crontab',
  leaderless: 'a due time of this schedule has passed, and nobody leads it',
  unhealthy: 'the node is not healthy, and no other leads this worker',
  idle: 'the node waits for `agent`, which leads the job and runs nothing',
  failing: '`count` items of this distribution keep failing on the node',
  unserved: 'the node is not healthy, and no other holds items of this distribution',
  crashing: 'the node holds back `item`, which has crashed `count` processes',
  watch: 'processes of this distribution keep dying, and all nodes should watch their items',
  abandoned: 'the job’s last candidate has crashed `count` times, lately on `node`',
  missed: 'the same, but the voter does not report it now',
  awaited: 'the job ran on `node` when the voter’s last process died',
  standby: '`node` has this failing worker, and has not failed with it',
  'lost-standby': '`node` has failed, and the job’s only candidate is one that it ran beside',
  leftover: 'the voter has the record of this schedule, and no node has the job',
  leftovers: 'how many of those there are, listed or not',
  'too-old': '`node` cannot read the long values that the voter has',
  list: 'the voter has the list of `node`, in its process `boot`, up to position `count`',
  partial: 'it still lacks a part of that list',
  young: 'the voter has only just reached a quorum, so what it lacks proves nothing',
} as const;

export type RowKind = keyof typeof ROW_KINDS;

/** The columns of the wire form whose meaning depends on the kind, with their defaults. */
const BLANK = { detail: '', item: '', distribution: '', trialS: 0 };
type Column = keyof typeof BLANK;
const COLUMNS = Object.keys(BLANK) as Column[];

/** The fields that only some kinds have, by the column in which each travels. */
const FIELDS = {
  throws: { detail: 'error', item: 'item', distribution: 'distribution', trialS: 'trialS' },
  relapses: { detail: 'error', item: 'item', distribution: 'distribution', trialS: 'trialS' },
  blocked: { detail: 'error' },
  'long-block': { detail: 'kept' },
  unstored: { detail: 'cause', item: 'call' },
  'stands-back': { detail: 'until', item: 'cause' },
  untaken: { detail: 'until', item: 'member' },
  idle: { item: 'agent' },
  crontab: { detail: 'problem', item: 'advice' },
  crashing: { item: 'item' },
  item: { item: 'item' },
  abandoned: { detail: 'lineage' },
  missed: { detail: 'lineage' },
  awaited: { detail: 'lineage' },
  list: { item: 'boot' },
} as const;

type Names = Partial<Record<Column, string>>;
const NAMES: ReadonlyMap<string, Names> = new Map(Object.entries(FIELDS));

type Renamed<N> = { readonly [C in keyof N & Column as N[C] & string]: WireRow[C] };

/** One fact about a job. `ROW_KINDS` says what each kind means. */
export type Row<K extends RowKind = RowKind> = K extends RowKind
  ? { readonly kind: K } & Pick<WireRow, 'name' | 'count' | 'node'> &
      (K extends keyof typeof FIELDS ? Renamed<(typeof FIELDS)[K]> : unknown)
  : never;

/**
 * Names the columns of a row. Those of a later release keep their names, so voters pass them on.
 */
export function fromWire(wire: WireRow): Row {
  const { kind, name, count, node } = wire;
  const row: Record<string, unknown> = { kind, name, count, node };
  for (const column of COLUMNS) {
    const field = NAMES.get(kind)?.[column];
    if (field !== undefined || wire[column] !== BLANK[column]) row[field ?? column] = wire[column];
  }
  return row as Row;
}

const valueIn = <C extends Column>(row: Row, column: C): WireRow[C] =>
  (Reflect.get(row, NAMES.get(row.kind)?.[column] ?? column) ?? BLANK[column]) as WireRow[C];

export const toWire = (row: Row): WireRow => ({
  kind: row.kind,
  name: row.name,
  count: row.count,
  node: row.node,
  detail: valueIn(row, 'detail'),
  item: valueIn(row, 'item'),
  distribution: valueIn(row, 'distribution'),
  trialS: valueIn(row, 'trialS'),
});

export const rowOf = <K extends RowKind>(
  kind: K,
  name: string,
  more?: Partial<Row<NoInfer<K>>>,
): Row<K> => Object.assign(fromWire({ kind, name, count: 1, node: '', ...BLANK }), more) as Row<K>;

/** A filter for the rows of these kinds. */
export const isKind =
  <K extends RowKind>(...kinds: readonly K[]) =>
  (row: Row): row is Extract<Row, { kind: K }> =>
    (kinds as readonly RowKind[]).includes(row.kind);

/** The change that takes `row` out of a list. */
export const withoutRow = (row: Row): Row => fromWire({ ...toWire(row), count: 0, detail: '' });

/** The identity of a row: it replaces the one with the same key. */
export const keyOf = (row: Row): string =>
  `${row.kind} ${row.name} ${row.node} ${row.kind === 'crashing' ? row.item : ''}`;

export const isSameRow = (a: Row, b: Row | undefined): boolean =>
  b === undefined
    ? a.count === 0
    : a.count === b.count && COLUMNS.every((column) => valueIn(a, column) === valueIn(b, column));

/**
 * The changes that turn `before` into `after`. Removals come last, because a reader must know of a
 * job's crash before it sees the job go.
 */
export function changesBetween(before: ReadonlyMap<string, Row>, after: Iterable<Row>): Row[] {
  const gone = new Map(before);
  const changes: Row[] = [];
  for (const row of after) {
    const key = keyOf(row);
    gone.delete(key);
    if (!isSameRow(row, before.get(key))) changes.push(row);
  }
  const removals = [...gone.values()].map(withoutRow);
  return [...changes, ...removals.filter(isTrouble), ...removals.filter((row) => !isTrouble(row))];
}

/** Whether a row says more than that the node has a job. A healthy node has no such row. */
export const isTrouble = ({ kind }: Row): boolean => kind !== 'job' && kind !== 'schedule';

/** Maximum size of an item: with the longest error and names, a row must fit into any datagram. */
const ITEM_BYTES = 150;
const ITEM_END = 24;

/**
 * An item's name, fit to be shown. Of a long one both ends are kept. A name that is masked or cut
 * ends with a hash, so that items stay apart. The name of its election reveals no less.
 */
export function itemText(item: string): string {
  const whole = shortText(item);
  if (whole === item && stringBytes(whole) <= ITEM_BYTES) return whole;
  const hash = ` #${hash32(item).toString(36)}`;
  if (stringBytes(whole + hash) <= ITEM_BYTES) return (whole + hash).trimStart();
  const chars = Array.from(whole);
  const end = `…${chars.splice(-ITEM_END).join('')}${hash}`;
  while (stringBytes(chars.join('') + end) > ITEM_BYTES) chars.pop();
  return chars.join('') + end;
}

/** A row by which a job does not work on its node. */
export type FailureRow = Row<'throws' | 'crashed' | 'run-failed' | 'blocked'>;

/** @returns A function that finds a job's failure, if any, among these rows of one node. */
export function failuresIn(rows: readonly Row[]): (election: string) => FailureRow | undefined {
  const failures = rows.filter(isKind('throws', 'crashed', 'run-failed', 'blocked'));
  const byName = new Map(failures.map((row) => [row.name, row]));
  return (election) => byName.get(election);
}

export const failuresByNode = (
  rows: readonly Row[],
  nodes: Iterable<string>,
): ReadonlyMap<string, (election: string) => FailureRow | undefined> =>
  new Map([...nodes].map((name) => [name, failuresIn(rows.filter(({ node }) => node === name))]));

/**
 * Whether a failure is likely to last. After a single error, a worker may well be working again.
 */
export const isLasting = ({ kind, count }: Row): boolean => kind === 'run-failed' || count > 1;
