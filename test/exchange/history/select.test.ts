import { expect, it } from 'vitest';
import { CollectedNotes } from '../../../src/exchange/history/collected-notes.ts';
import { factsOfWarning } from '../../../src/exchange/history/facts.ts';
import { shareLines } from '../../../src/exchange/history/lines.ts';
import { inOrder } from '../../../src/exchange/history/merge.ts';
import { HistoryBuffer } from '../../../src/exchange/history/history-buffer.ts';
import { select } from '../../../src/exchange/history/select.ts';
import { entryOf } from '../../../src/exchange/history/text.ts';
import { NIGHT, note, run } from './notes.ts';

const many = (count, make) => Array.from({ length: count }, (_, i) => make(i + 1)).flat();
const failed = (name, afterMs, detail) => run(name, afterMs, { outcome: 'failed', detail });
const member = (node, afterMs, reason, id) =>
  note({ kind: 'member', node, atMs: NIGHT + afterMs, reason, id });

function answer(notes, asked = {}) {
  const question = {
    name: '',
    sinceMs: 0,
    limit: 100,
    isFolded: true,
    prefersTrouble: true,
    ...asked,
  };
  const findings = new CollectedNotes(question);
  for (const one of notes.toReversed()) findings.add(one);
  const steps = select(inOrder(findings, new Map()), question);
  let step = steps.next();
  while (!step.done) step = steps.next();
  return { entries: step.value.told.map(entryOf), isCut: step.value.isCut || findings.isCut };
}

it('folds errors that differ only in ids, and keeps another one apart', () => {
  const notes = many(50, (i) => failed('sync', i, i === 9 ? 'disk full' : `request f${i}a failed`));
  expect(answer([...notes, run('sync', 99)]).entries).toMatchObject([
    { error: 'disk full', count: 1 },
    { count: 49, text: expect.stringContaining('49 different errors; a later run was done') },
    { outcome: 'done' },
  ]);
});

it('counts a run that is done with a reason as trouble', () => {
  const notes = [run('invoices', 0, { reason: 'stopped' }), ...many(50, (i) => run(`job-${i}`, i))];
  expect(answer(notes).entries).toMatchObject([
    { name: 'invoices', isTrouble: true, text: expect.stringMatching(/, but .*stop/) },
    { kind: 'summary', isTrouble: false, count: 50 },
  ]);
});

it('finds old trouble behind more routine than it reads, and says that it has cut', () => {
  const notes = [failed('backup', 0, 'no space'), ...many(4_000, (i) => run(`job-${i}`, i))];
  expect(answer(notes)).toMatchObject({ entries: [{ name: 'backup' }, {}], isCut: true });
  expect(answer(notes, { isTroubleOnly: true })).toMatchObject({ entries: [{}], isCut: false });
});

it('gives one entry to a large deploy, and one to a crash loop', () => {
  const restart = (node, atMs, how, id) => [
    member(node, atMs, how, id),
    member(node, atMs + 9, 'started', id + 1),
  ];
  const deploy = many(40, (i) => restart(`n${i}`, 1_000 * i, 'stopped', 0));
  const loop = many(40, (i) => restart('n1', 60_000 * i, 'crashed', i));
  expect(answer([...deploy, ...loop]).entries).toMatchObject([
    { text: '40 nodes restarted within 39.0 s' },
    { node: 'n1', isTrouble: true, text: expect.stringMatching(/crash.*40 times/) },
  ]);
});

it('keeps a failed job through a flood of items, and knows of the gap after a restart', () => {
  const [buffer, next] = [new HistoryBuffer(), new HistoryBuffer()];
  const failure = { kind: 'warning', reason: 'job-failed', outcome: 'failed' };
  const first = buffer.write(note({ ...failure, name: 'poller' }));
  expect(buffer.gapsUntilMs).toBe(0);
  many(5_000, (i) =>
    buffer.write(note({ ...failure, name: 'meters', item: `m${i}`, atMs: NIGHT + i })),
  );
  for (const one of buffer.after(0)) next.add(one);
  const items = next.after(0).filter(({ item }) => item !== '');
  expect(next.after(0)[0]).toEqual(first);
  expect(next.gapsUntilMs).toBe(items[0].atMs - 1);
});

const ofItem = (i: number, facts: object) =>
  note({ kind: 'warning', name: 'tenants', item: `tenant-${i}`, atMs: NIGHT + i, ...facts });
const refused = (i: number) =>
  ofItem(i, { reason: 'job-failed', outcome: 'failed', detail: 'refused' });

it.each([
  ['items', refused],
  ['schedules', (i: number) => failed(`report-${i}`, i, 'refused')],
])('folds %s with one error before the limit drops anything', (_, failure) => {
  const later = [member('a', 1e6, 'crashed', 1), member('a', 2e6, 'frozen', 2)];
  const notes = [...many(200, failure), ...later];
  expect(answer(notes)).toMatchObject({
    isCut: false,
    entries: [
      { text: expect.stringContaining('199 more had this error') },
      { reason: 'crashed' },
      { reason: 'frozen' },
    ],
  });
  // By default, a program gets an entry for each job.
  expect(answer(notes, { foldsOnlyToFit: true }).entries).toHaveLength(100);
});

it('gives one entry to a warning about many items, and one line to their error', () => {
  const late = many(30, (i) => ofItem(i, { reason: 'job-outlives-lease', detail: `job ${i}` }));
  expect(answer(late).entries).toMatchObject([
    { count: 30, text: expect.stringContaining('this concerns 30 items') },
  ]);
  expect(shareLines(answer(many(30, refused)).entries)).toHaveLength(1);
  expect(shareLines(answer(many(3, refused)).entries)).toHaveLength(3);
});

const HOUR = 3_600_000;
/** Forty events, of which the fifth is by far the longest. */
const lengthOf = (i) => (i === 5 ? 52_200 : 2_000 + i);
const at = (i, afterMs = 0) => NIGHT + i * HOUR + afterMs;
const move = (name, i, facts = {}) =>
  note({
    kind: 'leader',
    name,
    atMs: at(i),
    term: i,
    previous: 'b',
    previousTerm: i - 1,
    reason: 'handover',
    spanMs: lengthOf(i),
    ...facts,
  });

it.each([
  [
    'failed runs',
    (i) => run('sync', i * HOUR, { outcome: 'failed', detail: 'no', spanMs: lengthOf(i) }),
  ],
  ['freezes', (i) => ({ ...member('a', i * HOUR, 'frozen', i), spanMs: lengthOf(i) })],
  [
    'returns of a quorum',
    (i) => note({ kind: 'quorum', reason: 'reached', atMs: at(i), spanMs: lengthOf(i) }),
  ],
  [
    'crashes',
    (i) => [
      member('a', i * HOUR, 'failed', i),
      member('a', i * HOUR + lengthOf(i), 'started', i + 1),
    ],
  ],
  ['moves of one job', (i) => move('sync', i)],
  ['moves of many jobs', (i) => move(`job-${i}`, i, { reason: 'preempted' })],
  ['failovers of many jobs', (i) => move(`job-${i}`, i, { reason: 'blocked' })],
  [
    'shutdowns',
    (i) => [
      member(`n${i}`, i * 60_000, 'stopped', i),
      move(`job-${i}`, i, {
        atMs: NIGHT + i * 60_000 + lengthOf(i),
        previous: `n${i}`,
        reason: 'shutdown',
      }),
    ],
  ],
  [
    'warnings',
    (i) =>
      note({
        ...factsOfWarning({
          code: 'slow-host',
          details: { times: 3, lateMs: lengthOf(i), allowedMs: 50 },
        }),
        atMs: at(i),
      }),
  ],
])('gives folded %s their worst figure', (_, make) => {
  const { entries } = answer(many(40, make));
  expect(entries.length).toBeLessThan(4);
  expect(entries.map(({ text }) => text).join()).toContain('up to 52.2 s');
});

it('keeps a handover out of the moves of many jobs', () => {
  const routine = many(60, (i) => move(`job-${i}`, i, { reason: 'routine' }));
  expect(answer([move('report', 1), ...routine]).entries).toMatchObject([
    { name: 'report', reason: 'handover' },
    { kind: 'summary', count: 60 },
  ]);
});
