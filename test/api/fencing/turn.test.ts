import { AsyncLocalStorage } from 'node:async_hooks';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { FORMER_LEADER_WAIT_MS as WAIT_MS } from '../../../src/api/fencing/fence-row.ts';
import { fencedTransaction } from '../../../src/api/fencing/fencing.ts';
import { NESTED_CONNECT_MS } from '../../../src/api/fencing/nesting.ts';
import { fakeAllTimers } from '../../support/fake-time.ts';

/** Like SQLite, it refuses a BEGIN inside a transaction. `log` leaves out the fence's own SQL. */
function connection() {
  const log = [];
  let isOpen = false;
  const query = async (text) => {
    if (text.includes('pg_')) throw new Error('no such function');
    await new Promise((resolve) => setTimeout(resolve, 1));
    if (text === 'BEGIN' && isOpen) throw new Error('a transaction within a transaction');
    if (/^[A-Z]+$/.test(text)) isOpen = text === 'BEGIN';
    if (!text.startsWith('INSERT')) log.push(text);
    return { rowCount: 1, rows: [] };
  };
  return { log, query, release: vi.fn() };
}
const poolOf = (client) => ({ totalCount: 1, connect: async () => client, query: client.query });

const JOB = { name: 'job', term: 1 };
const MAIL = { name: 'mail', term: 1 };
const write = (text) => (client) => client.query(text);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const slowly = (ms, text) => (client) => sleep(ms).then(() => client.query(text));

/** Starts a call. @returns A function that says how it stands. */
function start(database, fence, work, run = fencedTransaction) {
  let state = 'waits';
  run(database, fence, work).then(
    () => (state = 'done'),
    (error) => (state = error.code ?? error.message),
  );
  return () => state;
}

async function secondCopy() {
  vi.resetModules();
  const copy = (await import('../../../src/api/fencing/fencing.ts')).fencedTransaction;
  expect(copy).not.toBe(fencedTransaction);
  return copy;
}

beforeEach(() => void fakeAllTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

describe('fenced transactions on one connection', () => {
  it('run in the order of their calls, however long one takes, and also after one has thrown', async () => {
    const client = connection();
    const calls = [
      start(client, JOB, slowly(60_000, 'a')),
      start(client, MAIL, () => Promise.reject(new Error('boom'))),
    ];
    await vi.advanceTimersByTimeAsync(100);
    calls.push(start(client, JOB, write('c')));
    await vi.advanceTimersByTimeAsync(60_000);
    expect(calls.map((state) => state())).toEqual(['done', 'boom', 'done']);
    expect(client.log.join(' ')).toBe('BEGIN a COMMIT BEGIN ROLLBACK BEGIN c COMMIT');
    expect(vi.getTimerCount()).toBe(0);
  });

  it('take turns with those of another copy of the library', async () => {
    const client = connection();
    const copy = await secondCopy();
    start(client, JOB, slowly(100, 'a'));
    start(client, MAIL, write('b'), copy);
    await vi.advanceTimersByTimeAsync(200);
    expect(client.log.join(' ')).toBe('BEGIN a COMMIT BEGIN b COMMIT');
  });

  it('do not commit what another copy of the library failed to roll back', async () => {
    const copy = await secondCopy();
    const query = async (text) => {
      if (text === 'ROLLBACK') throw new Error('no answer');
      return { rowCount: 1, rows: [], command: text };
    };
    const client = { query };
    start(client, JOB, () => Promise.reject(new Error('boom')));
    await expect(copy(client, MAIL, write('b'))).rejects.toThrow('this connection is unusable');
  });

  it.each([
    ['a connection', (client) => client],
    ['a connection of a pool', poolOf],
  ])('refuse a call from inside a callback on %s, whose transaction goes on', async (_, wrap) => {
    const client = connection();
    const copy = await secondCopy();
    const inner = [];
    const outer = start(wrap(client), JOB, async (given) => {
      inner.push(start(given, MAIL, write('at once')));
      await given.query('a');
      inner.push(start(given, JOB, write('later')), start(given, JOB, write('copy'), copy));
      await fencedTransaction(connection(), MAIL, async () => {
        inner.push(start(given, JOB, write('through another connection')));
      });
      await given.query('b');
    });
    await vi.advanceTimersByTimeAsync(100);
    expect([outer(), ...inner.map((state) => state())]).toEqual([
      'done',
      ...Array(4).fill('ERR_BUSY'),
    ]);
    expect(client.log.join(' ')).toBe('BEGIN a b COMMIT');
  });

  it('let work that a finished callback left behind take its turn', async () => {
    // Fake timers do not carry the context of their caller, but a promise does.
    const client = connection();
    const left = [];
    start(client, JOB, async () => {
      for (const afterMs of [0, 50])
        void sleep(afterMs).then(() => left.push(start(client, JOB, write(`left${afterMs}`))));
    });
    start(client, MAIL, slowly(100, 'b'));
    await vi.advanceTimersByTimeAsync(200);
    expect(left.map((state) => state())).toEqual(['done', 'done']);
    expect(client.log.join(' ')).toBe(
      'BEGIN COMMIT BEGIN b COMMIT BEGIN left0 COMMIT BEGIN left50 COMMIT',
    );
  });

  it('let a job that drains write, but do not keep it waiting for long', async () => {
    const client = connection();
    const lost = new AbortController();
    const lease = { ...JOB, signal: lost.signal };
    start(client, MAIL, slowly(100, 'a'));
    const soon = start(client, lease, write('last'));
    start(client, MAIL, slowly(60_000, 'b'));
    const late = start(client, lease, write('never'));
    const next = start(client, MAIL, write('c'));
    lost.abort(new Error('Query read timeout')); // from a statement, it would cause a rollback
    await vi.advanceTimersByTimeAsync(WAIT_MS);
    expect([soon(), late(), next()]).toEqual(['done', 'Query read timeout', 'waits']);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(client.log).toEqual(
      ['a', 'last', 'b', 'c'].flatMap((text) => ['BEGIN', text, 'COMMIT']),
    );
  });

  it('give up behind a callback that hangs past its term, and leave its transaction alone', async () => {
    const client = connection();
    const lost = new AbortController();
    let goOn;
    start(
      client,
      { ...JOB, signal: lost.signal },
      () => new Promise((resolve) => (goOn = resolve)),
    );
    const nextTerm = start(client, { ...JOB, term: 2 }, write('a'));
    const other = start(client, { ...MAIL, term: 2 }, write('b'));
    await vi.advanceTimersByTimeAsync(WAIT_MS);
    expect([nextTerm(), other()]).toEqual(['ERR_TIMEOUT', 'waits']);
    lost.abort();
    await vi.advanceTimersByTimeAsync(WAIT_MS);
    expect([other(), client.log, vi.getTimerCount()]).toEqual(['ERR_TIMEOUT', ['BEGIN'], 0]);
    goOn();
  });
});

it('a nested call gives up on a pool that has no connection left, and returns one that comes later', async () => {
  const [first, late] = [connection(), connection()];
  const answers = [first, sleep(2 * NESTED_CONNECT_MS).then(() => late)];
  const pool = { ...poolOf(first), connect: async () => answers.shift() };
  const outer = start(pool, JOB, (_) => fencedTransaction(pool, MAIL, write('a')));
  await vi.advanceTimersByTimeAsync(NESTED_CONNECT_MS + 100);
  expect(outer()).toBe('ERR_BUSY');
  await vi.advanceTimersByTimeAsync(NESTED_CONNECT_MS);
  expect(late.release).toHaveBeenCalledOnce();
});

it('calls on many connections share one AsyncLocalStorage', async () => {
  const run = vi.spyOn(AsyncLocalStorage.prototype, 'run');
  const storages = async () => {
    const client = { query: async () => ({ rowCount: 1, rows: [] }) };
    await fencedTransaction(client, JOB, async () => {});
    return new Set(run.mock.contexts).size;
  };
  const first = await storages();
  expect([await storages(), await storages()]).toEqual([first, first]);
});

it('a call is refused inside one on its connection, also through one on another', async () => {
  const [a, b] = [0, 1].map(() => ({ query: async () => ({ rowCount: 1, rows: [] }) }));
  const inner = () => fencedTransaction(a, { name: 'third', term: 1 }, async () => {});
  await expect(
    fencedTransaction(a, JOB, () => fencedTransaction(b, MAIL, inner)),
  ).rejects.toMatchObject({ code: 'ERR_BUSY' });
});
