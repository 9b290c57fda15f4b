import { beforeEach, describe, expect, it } from 'vitest';
import type { ClusterNode } from '../../src/api/cluster-node.ts';
import { TestMachines, threeVoters } from '../support/machines.ts';
import { stateOf } from '../support/promises.ts';

let world: TestMachines;
let a: ClusterNode;
let b: ClusterNode;
beforeEach(async () => {
  ({ world, a, b } = await threeVoters());
});

describe('close', () => {
  it('resigns and leaves, so that the next candidate leads at once and no node reports a failure', async () => {
    const campaign = a.campaign('job');
    await world.run(2_000);
    const lease = await campaign;
    const next = b.campaign('job');
    await world.run(500);
    lease.signal.addEventListener('abort', () => void lease.release());
    const closed = a.close();
    expect(a.close()).toBe(closed);
    await world.run(60);
    expect(await stateOf(next)).toBe('resolved');
    expect(await stateOf(closed)).toBe('resolved');
    expect(world.log('b')).toContain('left a');
    expect(world.log('a').at(-1)).toBe('closed closed');
    await world.run(3_000);
    expect(world.log('b').filter((line) => line.startsWith('failed'))).toEqual([]);
    await expect(a.campaign('job')).rejects.toMatchObject({ code: 'ERR_CLOSED' });
    expect(lease.held).toBe(false);
    expect(a.health()).toMatchObject({ live: false, ready: false });
  });

  it('rejects campaigns that still wait, and ends the iterators of `observe`', async () => {
    const campaign = a.campaign('other');
    const reading = (async () => {
      for await (const _ of a.observe('other'));
    })();
    const rejected = expect(campaign).rejects.toMatchObject({ code: 'ERR_CLOSED' });
    await Promise.all([a.close(), world.run(2_000)]);
    await rejected;
    expect(await stateOf(reading)).toBe('resolved');
  });

  it('releases names that the node wins at the moment of closing, without running their jobs', async () => {
    const alone = new TestMachines();
    const { node, opened } = alone.start('a', { voters: ['a'] });
    await alone.run(1);
    void node.campaign('first');
    await alone.run(5_000); // when its lease has run out, the next call runs the late timers
    const names = ['job', 'other', 'third'];
    const ran: string[] = [];
    const led = names.map((name) => node.lead(name, () => void ran.push(name)));
    alone.pause('a');
    await alone.run(2_000);
    const closed = node.close();
    alone.resume('a');
    await alone.run(100);
    await Promise.all([opened, closed]);
    expect(ran).toEqual([]);
    const told = alone.log('a').filter((line) => /^(elected|lost) (?!first)/.test(line));
    expect(told.map((line) => line.replace(/ \d+/, ''))).toEqual([
      ...names.map((name) => `elected ${name}`),
      ...names.map((name) => `lost ${name} shutdown`),
    ]);
    expect(await Promise.all(led.map(stateOf))).toEqual(names.map(() => 'resolved'));
  });

  it('resolves after `timeoutMs` even if a job does not end', async () => {
    void a.lead('job', () => new Promise(() => {}));
    await world.run(2_000);
    const closed = a.close({ timeoutMs: 300 });
    await world.run(310);
    expect(await stateOf(closed)).toBe('resolved');
  });

  it('resolves `lead` and `release` after `timeoutMs`, even if a job ignores its signal', async () => {
    const led = a.lead('job', () => new Promise<void>(() => {}));
    const campaign = a.campaign('other');
    await world.run(2_000);
    const lease = await campaign;
    const closed = a.close({ timeoutMs: 300 });
    await world.run(290);
    expect(await stateOf(led)).toBe('pending'); // its job still runs
    await Promise.all([closed, world.run(20)]);
    expect([await stateOf(led), await stateOf(lease.release())]).toEqual(['resolved', 'resolved']);
  });

  it('waits for a job, and keeps its name until the job has ended', async () => {
    let end = (): void => {};
    const led = a.lead('job', () => new Promise<void>((resolve) => (end = resolve)));
    await world.run(2_000);
    const next = b.campaign('job');
    const closed = a.close();
    await world.run(2_000); // longer than a lease
    expect([await stateOf(closed), await stateOf(led), await stateOf(next)]).toEqual([
      'pending',
      'pending',
      'pending',
    ]);
    end();
    await world.run(100);
    expect([await stateOf(closed), await stateOf(led), await stateOf(next)]).toEqual([
      'resolved',
      'resolved',
      'resolved',
    ]);
  });

  it('waits for a job that has outlived its lease, because the process may exit after it', async () => {
    for (const cutOffMs of [100, 3_000]) {
      ({ world, a } = await threeVoters());
      let end = (): void => {};
      const led = a.lead('job', () => new Promise<void>((resolve) => (end = resolve)));
      await world.run(2_000);
      world.link = (from, to) => from !== 'a' && to !== 'a';
      await world.run(cutOffMs); // its lease ends before or after the call of `close`
      const closed = a.close();
      await world.run(2_000);
      expect([await stateOf(closed), await stateOf(led)]).toEqual(['pending', 'pending']);
      end();
      await world.run(1_000);
      expect([await stateOf(closed), await stateOf(led)]).toEqual(['resolved', 'resolved']);
    }
  });

  it('waits a drain for a lease that is not released, and then lets it run out', async () => {
    const lease = await world.until(a.campaign('job'), 2_000);
    const next = b.campaign('job');
    await world.run(500);
    const closed = a.close();
    expect(lease.signal.aborted).toBe(true);
    await world.run(900);
    expect(world.log('a')).not.toContain('warning lease-not-released');
    await world.run(2_000);
    expect(world.log('a')).toContain('warning lease-not-released');
    expect([await stateOf(closed), await stateOf(next)]).toEqual(['pending', 'pending']);
    await world.run(200);
    expect([await stateOf(closed), await stateOf(next)]).toEqual(['resolved', 'pending']);
    expect(world.log('a')).not.toContain('warning slow-to-stop');
    await world.run(700);
    expect(await stateOf(next)).toBe('resolved');
  });

  it('makes later calls of `lead` resolve at once without running the job', async () => {
    await Promise.all([a.close(), world.run(500)]);
    expect(await stateOf(a.lead('job', () => expect.unreachable()))).toBe('resolved');
  });
});
