import { hash32 } from '../hash.ts';
import { isShortText, shortText } from '../text/short-text.ts';
import { MessageTable, type ValuesOf, field } from '../wire/message-table.ts';
import { Malformed } from '../wire/read-fields.ts';
import { stringBytes } from '../wire/wire-size.ts';
import * as wire from '../wire/wire-types.ts';

/** What a row can say. Readers skip the kinds that they do not know. */
export const ROW_KINDS = {
  job: 'the node has this worker, schedule or distribution',
  schedule: 'that job is a schedule',
  crashed: 'the job has just crashed on the node',
  forgotten: 'the job is no longer wanted',
  dying: 'the node closes after an uncaught exception',
  throws: 'this worker or item has failed `count` times on the node, and not worked there since',
  'run-failed': 'the last run of this schedule on the node has failed, lately or in this tenure',
  blocked: 'the node leads the job, but its application has not begun it',
  kept: 'the job has not moved, although the node is cordoned',
  unstored: 'the node could not store its last cordon or uncordon',
  differs: 'the node gives this schedule another expression or zone than its leader',
  leaderless: 'a due time of this schedule has passed, and nobody leads it',
  unhealthy: 'the node is not healthy, and no other leads this worker',
  idle: 'the node waits for the agent `item`, which leads the job and runs nothing',
  failing: '`count` items of this distribution keep failing on the node',
  unserved: 'the node is not healthy, and no other holds items of this distribution',
  crashing: 'the node holds back `item`, which has crashed `count` processes',
  watch: 'processes of this distribution keep dying, and all nodes should watch their items',
  abandoned: 'the job’s last candidate has crashed `count` times, lately on `node`',
  missed: 'the same, but the voter does not report it now',
  awaited: 'the job ran on `node` when the voter’s last process died',
  standby: '`node` has this failing worker, and has not failed with it',
  leftover: 'the voter has the record of this schedule, and no node has the job',
  leftovers: 'how many of those there are, listed or not',
  list: 'the voter has the list of `node`, whose boot is `item`, up to position `count`',
  partial: 'it still lacks a part of that list',
  young: 'the voter has only just reached a quorum, so what it lacks proves nothing',
} as const;

export type RowKind = keyof typeof ROW_KINDS;

export const POSITION = wire.below('number', 2 ** 48);
const word = wire.optional(wire.optionalName, '');
const text = wire.optional<string>(
  {
    label: 'text',
    write: (value) => value,
    read: (plain, name) => {
      if (!isShortText(plain)) throw new Malformed(name);
      return plain;
    },
    bytesOf: stringBytes,
  },
  '',
);

/** Datagrams and the file of a voter both have this form, so fields may only be appended. */
export const ROW = new MessageTable('One fact about a job.', {
  kind: field(wire.name as wire.WireType<RowKind>, 'what the row says'),
  name: field(word, 'the job, or the election of an item'),
  count: field(wire.optional(POSITION, 1), 'by its kind; 0 removes the row'),
  node: field(word, 'in a voter’s findings, the node that it is about'),
  detail: field(text, 'an error; for a job whose process has died, the lineage of that node'),
  item: field(text, 'the item, as people know it'),
  distribution: field(word, 'that of an item that throws'),
  trialS: field(
    wire.optional(wire.u16, 0),
    'how much longer a slow failure makes the trial, in seconds',
  ),
});

export type Row = ValuesOf<typeof ROW.fields>;

export const rowOf = (kind: RowKind, name: string, more: Partial<Row> = {}): Row => ({
  kind,
  name,
  count: 1,
  node: '',
  detail: '',
  item: '',
  distribution: '',
  trialS: 0,
  ...more,
});

export const withoutRow = (row: Row): Row => ({ ...row, count: 0, detail: '' });

/** A row replaces the one with the same key. */
export const keyOf = ({ kind, name, node, item }: Row): string =>
  `${kind} ${name} ${node} ${kind === 'crashing' ? item : ''}`;

export const isSameRow = (a: Row, b: Row | undefined): boolean =>
  b === undefined
    ? a.count === 0
    : a.count === b.count && a.detail === b.detail && a.item === b.item && a.trialS === b.trialS;

/** The rows that turn `before` into `after`. Removals come last, as a crash must be known by then. */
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

/** A healthy node has no such row. */
export const isTrouble = ({ kind }: Row): boolean => kind !== 'job' && kind !== 'schedule';

/** With the longest error and names, a row must still fit into the smallest datagram. */
const ITEM_BYTES = 150;
const ITEM_END = 24;

/** An item can be any text. Of a long one both ends are kept, since either may tell it apart. */
export function itemText(item: string): string {
  const whole = shortText(item);
  if (stringBytes(whole) <= ITEM_BYTES) return whole;
  const chars = Array.from(whole);
  const end = `…${chars.splice(-ITEM_END).join('')}`;
  while (stringBytes(chars.join('') + end) > ITEM_BYTES) chars.pop();
  return chars.join('') + end;
}

/** Release 0.6 tells only this of a job that throws. */
export const hashedName = (election: string): string => `?${hash32(election).toString(36)}`;

const FAILURES: ReadonlySet<RowKind> = new Set(['throws', 'crashed', 'run-failed', 'blocked']);

/** @returns A function that finds the row by which a job does not work on that node. */
export function failuresIn(rows: readonly Row[]): (election: string) => Row | undefined {
  const failures = rows.filter(({ kind }) => FAILURES.has(kind));
  const byName = new Map(failures.map((row) => [row.name, row]));
  return (election) => byName.get(election) ?? byName.get(hashedName(election));
}

export const failuresByNode = (
  rows: readonly Row[],
  nodes: Iterable<string>,
): ReadonlyMap<string, (election: string) => Row | undefined> =>
  new Map([...nodes].map((name) => [name, failuresIn(rows.filter(({ node }) => node === name))]));

/** After a single error, a job may well be working again. */
export const isLasting = ({ kind, count }: Row): boolean => kind === 'run-failed' || count > 1;
