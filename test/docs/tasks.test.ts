// Each test pastes an example of a guide into a test cluster, and checks what the guide says of it.
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';
import * as library from '../../src/index.ts';
import { scriptOf } from '../support/manual.ts';
import { compile } from '../support/snippets.ts';

/** Three nodes, a minute before the given time of 2 March. */
function setUp(guide, time = '03:00', names = ['n1', 'n2', 'n3']) {
  const now = Date.parse(`2026-03-02T${time}Z`) - 60_000;
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const cluster = createTestCluster({ voters: names, stateDir: 's', now, logger });
  onTestFinished(() => cluster.close());
  const printed = [];
  const console = { log: (...words) => printed.push(words.join(' ').trim()) };
  /** Resolves with a function that runs the example on a node, and returns `result` from it. */
  async function example(mark, result = '', standIns = {}) {
    const run = await compile(`${scriptOf(guide, mark)}\nreturn ${result};`, standIns);
    return (node, scope) => run({ ...library, console, node, ...scope });
  }
  async function everywhere(mark, scopeOf, standIns) {
    const run = await example(mark, '', standIns);
    for (const node of cluster.nodes) await run(node, scopeOf?.(node));
  }
  /** Notes the arguments of each call. */
  const note = (calls) => async (first) => void calls.push(first);
  return { cluster, printed, example, everywhere, note, n1: cluster.nodes[0] };
}

const iso = (dates) => dates.map((date) => date.toISOString().slice(5, 16));
const refuse = async () => {
  throw new Error('down');
};

describe('cron jobs', () => {
  it('jitter delays a run by up to 30 s', async () => {
    const { cluster, everywhere } = setUp('schedules');
    const times = [];
    const setTimeout = (ms) => cluster.advance(ms);
    const sendReports = (due) => times.push(cluster.now - due);
    const scope = { sendReports, Math: { random: () => 0.5 } };
    await everywhere('Math.random', () => scope, { 'node:timers/promises': { setTimeout } });
    await cluster.advance('80s');
    expect(times).toEqual([expect.closeTo(15_000, -3)]);
  });

  it('one job requests a run of a paused one', async () => {
    const { cluster, everywhere, n1 } = setUp('schedules', '00:00');
    const steps = [];
    void n1.schedule('invoices', '@daily', () => steps.push('invoices'));
    await cluster.until(n1.pauseSchedule('invoices'));
    await everywhere('importAll', () => ({ importAll: () => steps.push('import') }));
    await cluster.advance('65s');
    expect(steps).toEqual(['import', 'invoices']);
  });

  it("a run finds its predecessor's cursor on another node", async () => {
    const { cluster, everywhere } = setUp('schedules');
    const cursors = [];
    await everywhere("'orders'", () => ({ importOrders: (at) => `page ${cursors.push(at)}` }));
    await cluster.fastForward('2m');
    cluster.kill(await cluster.leader('orders'));
    await cluster.fastForward('10m');
    expect(cursors).toEqual([null, 'page 1', 'page 2']);
  });

  it.each([
    ['08:09', ['03-02T08:00']],
    ['08:11', []],
  ])('after an outage until %s, maxLateMs allows %j', async (end, expected) => {
    const { cluster, everywhere, note } = setUp('schedules', '08:00');
    const sent = [];
    await everywhere('maxLateMs', () => ({ sendReports: note(sent) }));
    await cluster.advance('5s');
    await cluster.setTime(`2026-03-02T${end}Z`);
    await cluster.advance('5s');
    expect(iso(sent)).toEqual(expected);
  });

  it('the expression changes without a restart', async () => {
    const { cluster, example, note, n1 } = setUp('schedules');
    const sent = [];
    const run = await example('reschedule', 'reschedule');
    const reschedule = await run(n1, { sendReports: note(sent) });
    reschedule('0 3 * * *');
    await cluster.advance('5s');
    reschedule('30 3 * * *');
    await cluster.advance('5s');
    await cluster.fastForward('1h');
    expect(iso(sent)).toEqual(['03-02T03:30']);
  });

  it('a unique column makes a repeated run harmless', async () => {
    const { cluster, everywhere, n1 } = setUp('schedules', '00:00');
    using database = new DatabaseSync(':memory:');
    database.exec(`${library.FENCE_TABLE}; ${/CREATE.*/.exec(scriptOf('schedules', 'billed'))[0]};
      CREATE TABLE accounts AS SELECT 100 AS balance, 7 AS fee`);
    const outcomes = [];
    for (const node of cluster.nodes) node.on('run', ({ outcome }) => outcomes.push(outcome));
    const pool = library.sqliteClient(database);
    await everywhere('billed', () => ({ pool }));
    await cluster.advance('65s');
    await cluster.until(n1.runSchedule('billing', { due: new Date('2026-03-02T00:00Z') }));
    await cluster.advance('5s');
    expect(outcomes).toEqual(['done', 'done']);
    expect(database.prepare('SELECT balance FROM accounts').get().balance).toBe(93);
  });

  it(
    'ten retries cover five minutes, and three cover seven seconds',
    { tags: 'slow' },
    async () => {
      const { cluster, everywhere } = setUp('schedules', '00:00');
      const seconds = [];
      const sendReports = (due) => {
        seconds.push(Math.round((cluster.now - due) / 1_000));
        return refuse();
      };
      await everywhere('retries: 10', () => ({ sendReports }));
      await cluster.advance('8m');
      expect([seconds.length, seconds[3]]).toEqual([11, 7]);
      expect(seconds.at(-1)).toBeCloseTo(300, -1);
    },
  );

  it('the event run has each outcome', async () => {
    const { cluster, everywhere, printed } = setUp('schedules');
    await everywhere("on('run'");
    for (const node of cluster.nodes)
      void node.schedule('invoices', '0,1 3 * * *', ({ due }) => due.getUTCMinutes() && refuse());
    await cluster.fastForward('3m');
    expect(printed).toEqual([
      'invoices 2026-03-02T03:00:00.000Z done',
      'invoices 2026-03-02T03:01:00.000Z failed down',
    ]);
  });

  it('a pause keeps runs away from a migration, and one follows it', async () => {
    const { cluster, example, n1 } = setUp('schedules');
    const runs = [];
    void cluster.node('n2').schedule('invoices', '0 3 * * *', ({ manual }) => runs.push(manual));
    const migrate = () => cluster.setTime('2026-03-02T03:30Z').then(() => runs.push('migrated'));
    await cluster.until((await example('pauseSchedule'))(n1, { migrate }));
    await cluster.advance('5s');
    expect(runs).toEqual(['migrated', true]);
  });

  it('a past due time runs again', async () => {
    const { cluster, example, n1 } = setUp('schedules', '09:00');
    const dues = [];
    void cluster.node('n2').schedule('invoices', '0 3 * * *', ({ due }) => dues.push(due));
    await cluster.advance('5s');
    await cluster.until((await example('due: new Date'))(n1));
    await cluster.advance('5s');
    expect(iso(dues)).toEqual(['03-02T03:00']);
  });

  it('a removed schedule does not catch up when it returns', async () => {
    const { cluster, example, n1 } = setUp('schedules');
    const job = vi.fn();
    const stop = new AbortController();
    const first = n1.schedule('digest', '0 3 * * *', job, { signal: stop.signal });
    await cluster.advance('5s');
    stop.abort();
    await cluster.until(first);
    await cluster.until((await example('removeSchedule'))(n1));
    await cluster.setTime('2026-03-02T09:00Z');
    void n1.schedule('digest', '0 3 * * *', job);
    await cluster.advance('5s');
    expect(job).not.toHaveBeenCalled();
  });

  it("one tenant's invalid expression harms no other", async () => {
    const { cluster, example, note, n1 } = setUp('schedules');
    const [errors, sent] = [[], []];
    const tenants = [
      { id: 'acme', cron: 'often' },
      { id: 'globex', cron: '@hourly' },
    ];
    const sendReports = (_, id) => sent.push(id);
    await (
      await example('of tenants')
    )(n1, { tenants, sendReports, captureException: note(errors) });
    await cluster.fastForward('2m');
    expect([errors.map(({ code }) => code), sent]).toEqual([['ERR_OPTIONS'], ['globex']]);
  });
});

describe('workers', () => {
  it('a job that throws moves to another node', async () => {
    const { cluster, everywhere } = setUp('workers');
    const tried = [];
    const poll = (name) => (tried.push(name) === 1 ? refuse() : null);
    await everywhere("'resign'", ({ name }) => ({ poll: () => poll(name) }));
    await cluster.advance('5s');
    expect([tried.length, new Set(tried).size]).toEqual([2, 2]);
  });

  it('the preferred node takes over when it has been back for 30 s', async () => {
    const { cluster, example } = setUp('workers', '03:00', ['app-1', 'app-2', 'app-3']);
    const run = await example('preemptAfterMs');
    await run(cluster.node('app-2'), { poll() {} });
    await cluster.advance('60s');
    await run(cluster.node('app-1'), { poll() {} });
    await cluster.advance('28s');
    expect(await cluster.leader('poller')).toBe('app-2');
    await cluster.advance('5s');
    expect(await cluster.leader('poller')).toBe('app-1');
  });

  it.each([
    ['throws', refuse],
    ['hangs', () => new Promise(() => {})],
  ])('a leader whose isHealthy %s hands over', async (_, fail) => {
    const { cluster, everywhere } = setUp('workers');
    let sick;
    const poolOf = (name) => ({ query: async () => name === sick && fail() });
    await everywhere('isHealthy', ({ name }) => ({ pool: poolOf(name), poll() {} }));
    sick = await cluster.leader('poller');
    await cluster.advance('10s');
    expect(await cluster.leader('poller')).not.toBe(sick);
  });

  it.each([
    ['--', '+', 'n1'],
    ['---++', '-', 'n2'],
    ['---+++', '+', 'n1'],
  ])('after the answers %s and then %s, %s leads', async (answers, last, expected) => {
    const { cluster, example, n1 } = setUp('workers');
    const left = [];
    let rest = '+';
    const query = async () => (left.shift() ?? rest) === '-' && refuse();
    await (
      await example('isHealthy')
    )(n1, { pool: { query }, poll() {} });
    await cluster.leader('poller');
    // This node gives way as soon as `n1` is a candidate again.
    const options = { priority: -1, preemptAfterMs: 0, minTenureMs: 0 };
    void cluster.node('n2').lead('poller', () => {}, options);
    await cluster.advance('2s');
    const lost = vi.fn();
    n1.on('lost', lost);
    left.push(...answers.split(''));
    rest = last;
    await cluster.advance('10s');
    expect(await cluster.leader('poller')).toBe(expected);
    expect(lost).toHaveBeenCalledTimes(answers.startsWith('---') ? 1 : 0);
  });
});

describe('locks', () => {
  it('a script closes its node also after an error', async () => {
    const { cluster, example, n1 } = setUp('locks');
    const run = await example('await using node');
    const scope = { createNode: async () => n1, clusterOptions() {}, migrate: refuse };
    await expect(cluster.until(run(n1, scope))).rejects.toThrow('down');
    expect(n1.isClosed).toBe(true);
  });

  it('onUnavailable names the holder, and a free lock is taken and released', async () => {
    const { cluster, example, printed, n1 } = setUp('locks');
    const run = await example('onUnavailable');
    const flush = vi.fn();
    const held = await cluster.until(cluster.node('n2').campaign('cleanup'));
    await cluster.until(run(n1, { flush }));
    expect([printed, flush.mock.calls]).toEqual([['skipped: n2'], []]);
    await cluster.until(held.release());
    await cluster.until(run(n1, { flush }));
    expect([flush.mock.calls.length, n1.isHeld('cleanup')]).toEqual([1, false]);
  });

  it('two of three nodes hold a slot at once', async () => {
    const { cluster, example } = setUp('locks');
    const run = await example('acquireSlot');
    const counts = [];
    let count = 0;
    async function warmCache() {
      counts.push((count += 1));
      await cluster.advance('5s');
      count -= 1;
    }
    await cluster.until(Promise.all(cluster.nodes.map((node) => run(node, { warmCache }))));
    expect([counts.length, Math.max(...counts)]).toEqual([3, 2]);
  });

  it('a held lock is no error, but a lost quorum is', async () => {
    const { cluster, example, n1 } = setUp('locks');
    const run = await example("!== 'held'");
    await cluster.until(cluster.node('n2').campaign('cleanup'));
    await cluster.until(run(n1, { flush: refuse }));
    cluster.disconnect('n1');
    await cluster.advance('15s');
    await expect(cluster.until(run(n1, { flush: refuse }))).rejects.toMatchObject({
      details: { reason: 'no-quorum' },
    });
  });

  it('a program learns who holds a lock', async () => {
    const { cluster, example, printed, n1 } = setUp('troubleshooting');
    const run = await example('observe');
    await cluster.until(run(cluster.node('n3')));
    await cluster.until(cluster.node('n2').campaign('migrations'));
    await cluster.until(run(n1));
    expect(printed).toEqual(['no-candidate', 'n2']);
  });

  it('a migration stops when the old lock is lost', async () => {
    const { cluster, example, n1 } = setUp('migrating');
    const redlock = { using: (_keys, _ms, work) => work(AbortSignal.abort(new Error('expired'))) };
    const migrate = ({ signal }) => signal.throwIfAborted();
    const running = (await example('redlock'))(n1, { redlock, migrate });
    await expect(cluster.until(running)).rejects.toThrow('expired');
  });
});

describe('items', () => {
  it("an item's cursor moves with it", async () => {
    const { cluster, everywhere, n1 } = setUp('distribution');
    const cursors = [];
    const importOrders = (at, { shop }) => {
      if (shop === 'acme') cursors.push(at);
      return at === null ? `${shop} 1` : null;
    };
    await everywhere("'shops'", () => ({ importOrders }));
    await cluster.advance('20s');
    cursors.length = 0;
    cluster.kill((await cluster.until(n1.locate('shops', { item: 'acme' }))).name);
    await cluster.advance('5s');
    expect(cursors[0]).toBe('acme 1');
  });

  it('a request that meets a former owner reaches the next one', async () => {
    const { cluster, example, n1 } = setUp('distribution');
    const [n2, n3] = [cluster.node('n2'), cluster.node('n3')];
    const stop = new AbortController();
    void n2.distribute('meters', ['hall'], () => {}, { signal: stop.signal });
    await cluster.leader('meters/hall');
    void n3.distribute('meters', ['hall'], () => {});
    const receiver = await example('not the owner', 'handle');
    const asked = [];
    async function send({ name }) {
      stop.abort();
      await cluster.advance('1s');
      const answer = await (await receiver(cluster.node(name), { serve: () => name }))('hall');
      asked.push([name, answer.status]);
      return answer;
    }
    const forward = await (await example('afterTerm', 'forward'))(n1);
    await cluster.until(forward('hall', send));
    expect(asked).toEqual([
      ['n2', 421],
      ['n3', 200],
    ]);
  });
});

it.each([
  ['a death is reported', (cluster) => cluster.kill('n2'), ['n2 is down']],
  ['a cut of this node is not', (cluster) => cluster.disconnect('n1'), []],
])('of failed members, %s', async (_, harm, expected) => {
  const { cluster, example, printed, n1 } = setUp('membership');
  const setTimeout = (call, ms) => cluster.advance(ms).then(call);
  await (
    await example('mayBeCutOff')
  )(n1, { setTimeout });
  harm(cluster);
  await cluster.advance('20s');
  cluster.heal();
  await cluster.advance('65s');
  expect(printed).toEqual(expected);
});

it("a leader's request passes a gate that refuses its predecessor's", async () => {
  const { cluster, everywhere } = setUp('fencing');
  const sent = [];
  await everywhere('http://ledger', () => ({ fetch: (_, { headers }) => sent.push(headers) }));
  cluster.kill(await cluster.leader('billing'));
  await cluster.advance('5s');
  const gate = new library.FencingGate();
  const answers = sent.toReversed().map((headers) => library.checkFenceHeader(gate, headers));
  expect(answers).toMatchObject([null, { status: 412 }]);
});

describe('operations', () => {
  it('the route for health follows the quorum', async () => {
    const { cluster, example, n1 } = setUp('monitoring');
    const health = await (await example('node.health()', 'health'))(n1);
    expect(health().status).toBe(200);
    cluster.disconnect('n1');
    await cluster.advance('15s');
    expect(health().status).toBe(503);
  });

  it('the event lost and the history say why a leader has changed', async () => {
    const { cluster, example, printed, n1 } = setUp('monitoring');
    await (
      await example("on('lost'")
    )(n1);
    void n1.lead('poller', () => {});
    await cluster.leader('poller');
    void cluster.node('n2').lead('poller', () => {});
    cluster.disconnect('n1');
    await cluster.advance('5s');
    expect(printed.splice(0)).toEqual(['lost poller: no-quorum']);
    await cluster.until((await example('node.history'))(cluster.node('n2')));
    expect(printed).toContainEqual(expect.stringMatching(/^n1 .*failed/));
  });

  it('each run has a span, and one that fails still fails', async () => {
    const { cluster, everywhere } = setUp('monitoring');
    const span = { setStatus: vi.fn(), end: vi.fn() };
    const trace = { getTracer: () => ({ startActiveSpan: (_name, _options, work) => work(span) }) };
    const outcomes = [];
    for (const node of cluster.nodes) node.on('run', ({ outcome }) => outcomes.push(outcome));
    await everywhere('span', () => ({ sendInvoices: refuse }), { '@opentelemetry/api': { trace } });
    await cluster.fastForward('2m');
    expect(outcomes).toEqual(['failed']);
    expect(span.setStatus).toHaveBeenCalledExactlyOnceWith({ code: 2, message: 'Error: down' });
    expect(span.end).toHaveBeenCalledOnce();
  });

  it('a service has no jobs while it has cordoned itself', async () => {
    const { cluster, example, n1 } = setUp('maintenance');
    void n1.lead('poller', () => {});
    await cluster.leader('poller');
    void cluster.node('n2').lead('poller', () => {});
    await cluster.advance('2s');
    const warmCache = vi.fn(() => n1.isHeld('poller'));
    await cluster.until((await example('node.cordon'))(n1, { warmCache }));
    expect(warmCache).toHaveReturnedWith(false);
  });

  it('a program replaces a voter', async () => {
    const { cluster, example, n1 } = setUp('voters');
    await cluster.add('n4');
    await cluster.until((await example('changeVoters'))(n1));
    expect(n1.voters.voters).toEqual(['n1', 'n2', 'n4']);
  });

  /** The options that an example of the guide passes to `createNode`. */
  async function optionsOf(example, mark) {
    const createNode = (options) => options;
    return (await example(mark, 'node'))(null, { createNode, clusterOptions() {} });
  }

  it('the lease is shortened one node at a time, and the job stays led', async () => {
    const { cluster, example } = setUp('tuning');
    const options = await optionsOf(example, 'maxLeaseMs');
    for (const node of cluster.nodes) void node.lead('poller', () => {});
    for (const { name } of cluster.nodes) {
      await cluster.until(cluster.node(name).close());
      const node = await cluster.restart(name, options);
      void node.lead('poller', () => {});
      await cluster.leader('poller');
      expect(node.health().ready).toBe(true);
    }
    const lease = cluster.node(await cluster.leader('poller')).leaseOf('poller');
    expect(lease.remainingMs()).toBeLessThanOrEqual(400);
  });

  it.each([
    ['by default', false],
    ['with maxBlockMs', true],
  ])('%s, whether a worker outlasts a block of 70 s is %s', async (_, isSet) => {
    const { cluster, example } = setUp('tuning');
    const node = await cluster.add('n4', isSet ? await optionsOf(example, 'maxBlockMs') : {});
    void node.lead('poller', () => {});
    await cluster.leader('poller');
    void cluster.node('n2').lead('poller', () => {});
    cluster.block('n4', '70s');
    await cluster.advance('75s');
    expect(await cluster.leader('poller')).toBe(isSet ? 'n4' : 'n2');
  });
});
