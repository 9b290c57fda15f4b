import { describe, expect, it } from 'vitest';
import { mayRun } from '../../../cli/crontab/cluster/votes.ts';
import { distinct, gapsOf, line, site, tableOf } from './site.ts';

const NEVER_SOON = '0 3 29 2 *';
const [sync, purge] = [line('sync'), line('purge')];
const [OLD, NEW] = [tableOf(sync, purge), tableOf(sync)];

describe('one machine', { tags: 'slow' }, () => {
  it('runs all lines on one machine, also one that fails, and raises no alarm', async () => {
    const s = await site();
    const lines = Array.from({ length: 45 }, (_, i) => line(`job${i}`, '@every 10s'));
    await s.startAll(tableOf(...lines));
    await s.world.run(12_000);
    expect(await s.conditions('b')).toEqual([]);
    for (const name of 'abc') s.edit(name, tableOf(...lines, line('bad', '@every 2s', 'fails')));
    await s.world.run(30_000);
    expect(distinct(s.runs, 'name')).toHaveLength(46);
    expect(distinct(s.runs, 'on')).toEqual(['a']);
  });

  it('moves all lines together when their machine dies, and runs each due time once', async () => {
    const s = await site();
    await s.startAll(tableOf(line('one', '@every 5s'), line('two', '@every 7s')));
    await s.world.run(11_500);
    s.kill('a');
    const after = await s.during(30_000);
    expect(distinct(after, 'on')).toHaveLength(1);
    expect([gapsOf(s.runs, 'one'), gapsOf(s.runs, 'two')]).toEqual([[5_000], [7_000]]);
  });

  it.each([
    ['stops', (s) => s.seats.get('a').leave('finish')],
    ['is outvoted', (s) => s.edit('a', NEW)],
    ['is cordoned', (s) => s.nodeOf('a').cordon()],
  ])(
    'lets a run finish where it is, and moves the other lines, if a machine %s',
    async (_, move) => {
      const s = await site();
      await s.startAll(tableOf(sync, line('backup', NEVER_SOON, 'slow')));
      await s.settle(s.nodeOf('b').runSchedule('backup'));
      await s.world.run(1_000);
      const moved = move(s);
      await s.world.run(5_000);
      const meanwhile = await s.during(10_000);
      expect(meanwhile.map(({ name }) => name)).toEqual(Array(5).fill('sync'));
      expect(distinct(meanwhile, 'on')).not.toContain('a');
      await s.world.run(10_000);
      await s.settle(Promise.resolve(moved));
      expect(s.runs.filter(({ name }) => name === 'backup')).toMatchObject([
        { on: 'a', isOver: true },
      ]);
      expect(gapsOf(s.runs, 'sync')).toEqual([2_000]);
      expect(s.world.leader('backup')).toBe(meanwhile[0].on);
    },
  );

  it.each([0, 300, 600, 900, 1_200, 2_000])(
    'takes a request for a run %i ms after the death of the active machine',
    async (afterMs) => {
      const s = await site();
      await s.startAll(tableOf(line('backup', NEVER_SOON)));
      s.kill('a');
      await s.world.run(afterMs);
      await s.settle(s.nodeOf('b').runSchedule('backup'));
      await s.world.run(10_000);
      expect(s.runs).toHaveLength(1);
    },
  );

  it('does not repeat a run that fails by itself while its machine stops', async () => {
    const s = await site();
    await s.startAll(tableOf(line('backup', NEVER_SOON, 'slow fails')));
    await s.settle(s.nodeOf('b').runSchedule('backup'));
    await s.world.run(1_000);
    await s.settle(s.seats.get('a')!.leave('finish'));
    await s.world.run(10_000);
    expect([s.runs.length, s.events.map(({ outcome }) => outcome)]).toEqual([1, ['failed']]);
  });

  it('says so if another job has the name of the crontab', async () => {
    const s = await site();
    const over = new AbortController();
    void s.nodeOf('a').lead('crontab', () => {}, { signal: over.signal });
    await s.startAll(NEW);
    expect(await s.conditions('b')).toEqual([expect.stringContaining('on a: it runs nothing')]);
    over.abort();
    await s.world.run(3_000);
    expect(await s.conditions('b')).toEqual([]);
  });

  it('says so if another job has the name of a line', async () => {
    const s = await site();
    void s.nodeOf('a').schedule('sync', '@every 2s', () => {});
    void s.nodeOf('c').lead('purge', () => {});
    await s.world.run(2_000);
    await s.startAll(NEW);
    expect(await s.conditions('b')).toEqual([expect.stringContaining("'sync' does not run")]);
    for (const name of 'abc') s.edit(name, tableOf(purge));
    await s.world.run(25_000);
    expect(await s.conditions('b')).toContainEqual(expect.stringContaining("'purge' does not run"));
  });
});

describe('the file in force', { tags: 'slow' }, () => {
  it.each([
    ['x', [], null, true],
    ['x', ['y', 'y'], 'x', false],
    ['x', ['x', 'y'], 'y', true],
    ['x', ['y'], 'x', true],
    ['x', ['y'], 'y', false],
    ['x', ['y'], 'z', true],
    ['x', ['x', 'y', 'y', 'z'], 'z', true],
  ])('%s beside %j, after %s: %s', (own, others, incumbent, expected) => {
    expect(mayRun(own, others, incumbent)).toBe(expected);
  });

  it('keeps a machine with an old file from running, and names it', async () => {
    const s = await site();
    await s.startAll(OLD);
    for (const name of 'bc') s.edit(name, NEW);
    await s.world.run(5_000);
    const later = await s.during(20_000);
    expect(distinct(later, 'name')).toEqual(['sync']);
    expect(distinct(later, 'on')).not.toContain('a');
    expect(await s.conditions('b')).toEqual([
      "the crontab 'crontab' on a: it runs nothing, because its file or time zone is not that of b, c",
    ]);
    s.edit('a', NEW);
    await s.world.run(2_000);
    expect(await s.conditions('b')).toEqual([]);
  });

  it('stays on its machine while an edit is copied to one after another', async () => {
    const s = await site();
    await s.startAll(OLD);
    for (const name of 'abc') {
      s.edit(name, NEW);
      await s.world.run(1_000);
    }
    expect(distinct(await s.during(10_000), 'name')).toEqual(['sync']);
    expect([distinct(s.runs, 'on'), gapsOf(s.runs, 'sync')]).toEqual([['a'], [2_000]]);
  });

  it("is the active machine's in a tie, also after its own edit", async () => {
    const s = await site();
    s.start('a', NEW);
    await s.world.run(2_000);
    s.start('b', OLD);
    expect(distinct(await s.during(30_000), 'name')).toEqual(['sync']);
    s.edit('a', tableOf(line('third')));
    expect(distinct(await s.during(30_000), 'name')).toEqual(['third']);
    expect(distinct(s.runs, 'on')).toEqual(['a']);
  });

  it('is the last one in force in a tie after a power cut, whoever starts first', async () => {
    const s = await site();
    await s.startAll(NEW);
    await s.world.run(2_000);
    for (const name of 'abc') s.kill(name);
    for (const name of 'bc') s.boot(name);
    await s.world.run(5_000);
    s.start('c', OLD);
    await s.world.run(5_000);
    s.start('b', NEW);
    const later = await s.during(40_000);
    expect(distinct(s.runs, 'name')).toEqual(['sync']);
    expect(distinct(later, 'on')).toEqual(['b']);
  });

  it.each([
    [3_000, ['sync']],
    [30_000, ['purge', 'sync']],
  ])('survives %i ms in which only a machine with an old file runs', async (awayMs, ran) => {
    const s = await site();
    const table = tableOf(sync, line('paused'));
    s.start('a', table);
    await s.world.run(1_000);
    s.start('b', table);
    s.start('c', OLD);
    await s.settle(s.nodeOf('a').pauseSchedule('paused'));
    await s.world.run(30_000);
    const from = s.runs.length;
    for (const name of 'ab') void s.seats.get(name)!.leave('finish');
    await s.world.run(awayMs);
    for (const name of 'ab') s.edit(name, table);
    await s.world.run(20_000);
    expect(distinct(s.runs.slice(from), 'name')).toEqual(ran);
  });

  it('is that of the only machine left, after a wait', async () => {
    const s = await site();
    await s.startAll(NEW);
    for (const name of 'abc') await s.settle(s.seats.get(name)!.leave('finish'));
    s.start('c', OLD);
    expect(distinct(await s.during(15_000), 'name')).toEqual(['purge', 'sync']);
  });
});

describe('an edit', { tags: 'slow' }, () => {
  const editAll = (s, ...lines) =>
    ['a', 'b', 'c'].forEach((name) => s.edit(name, tableOf(...lines)));

  it.each([
    ['removed', []],
    ['given another time', [line('backup', '0 4 29 2 *', 'v2')]],
  ])('does not stop or repeat the failing run of a line that is %s', async (_, lines) => {
    const s = await site();
    await s.startAll(tableOf(line('backup', NEVER_SOON, 'slow fails')));
    await s.settle(s.nodeOf('b').runSchedule('backup'));
    await s.world.run(1_000);
    editAll(s, ...lines);
    await s.world.run(40_000);
    expect(s.runs).toMatchObject([{ isOver: true }]);
    expect(s.events.map(({ outcome }) => outcome)).toEqual(['failed']);
    const { schedules, leftoverSchedules } = await s.settle(s.nodeOf('c').status());
    expect(schedules.map(({ cron }) => cron)).toEqual(lines.map(({ cron }) => cron));
    expect(leftoverSchedules.count).toBe(0);
  });

  it('runs a new due time late that has passed during the run of the old form', async () => {
    const s = await site();
    await s.startAll(tableOf(line('backup', NEVER_SOON, 'slow')));
    await s.settle(s.nodeOf('b').runSchedule('backup'));
    await s.world.run(1_000);
    const dueMs = Math.ceil(s.runs[0].dueMs / 1_000) * 1_000 + 10_000;
    editAll(s, line('backup', `@every 1d from ${new Date(dueMs).toISOString()}`, 'v2'));
    await s.world.run(30_000);
    expect(s.runs).toMatchObject([{ isOver: true }, { form: 'v2', dueMs }]);
  });

  it('reports the run of a removed line whose machine dies', async () => {
    const s = await site();
    await s.startAll(tableOf(line('backup', NEVER_SOON, 'slow')));
    await s.settle(s.nodeOf('b').runSchedule('backup'));
    await s.world.run(1_000);
    editAll(s);
    await s.world.run(3_000);
    s.kill('a');
    await s.world.run(30_000);
    expect(s.events).toMatchObject([{ outcome: 'skipped', reason: 'removed', attempt: 1 }]);
  });

  it('runs each due time in one form', async () => {
    const s = await site();
    await s.startAll(tableOf(line('job', '@every 1s')));
    for (let version = 2; version < 9; version += 1) {
      editAll(s, line('job', '@every 1s', `v${version}`));
      await s.world.run(3_130);
    }
    expect([distinct(s.runs, 'form').length, gapsOf(s.runs, 'job')]).toEqual([8, [1_000]]);
  });

  it.each([
    ['slow', 2, 'done'],
    ['v2', 1, 'failed'],
  ])('repeats an interrupted run only in its own form: %s', async (form, attempts, outcome) => {
    const s = await site();
    await s.startAll(tableOf(line('backup', NEVER_SOON, 'slow')));
    await s.settle(s.nodeOf('b').runSchedule('backup'));
    await s.world.run(1_000);
    editAll(s, line('backup', NEVER_SOON, form), sync);
    await s.world.run(3_000);
    s.kill('a');
    await s.world.run(30_000);
    expect(s.runs.filter(({ name }) => name === 'backup')).toHaveLength(attempts);
    expect(s.events.findLast(({ election }) => election === 'backup').outcome).toBe(outcome);
  });

  it('removes the records of lines that were removed while no machine ran', async () => {
    const s = await site();
    const many = Array.from({ length: 30 }, (_, i) => line(`a-rather-long-name-${i}`, '@every 1m'));
    await s.startAll(tableOf(...many, sync));
    for (const name of 'cba') await s.settle(s.seats.get(name)!.leave('finish'));
    await s.world.run(600_000);
    await s.startAll(NEW);
    await s.world.run(15_000);
    expect(await s.conditions('b')).toEqual([]);
    // With its old record, a line would run at once for the last due time.
    editAll(s, ...many);
    const addedMs = s.runs.at(-1)!.dueMs;
    const later = (await s.during(60_000)).filter(({ name }) => name !== 'sync');
    expect(later).toHaveLength(30);
    expect(later.filter(({ dueMs }) => dueMs < addedMs)).toEqual([]);
  });

  it('leaves the record of a removed line to another job that has its name', async () => {
    const s = await site();
    await s.startAll(OLD);
    const over = new AbortController();
    void s.nodeOf('c').schedule('purge', '@every 2s', () => {}, { signal: over.signal });
    await s.world.run(1_000);
    editAll(s, sync);
    await s.world.run(60_000);
    over.abort();
    await s.world.run(60_000);
    expect(await s.settle(s.nodeOf('c').removeSchedule('purge'))).toBe(true);
  });
});
