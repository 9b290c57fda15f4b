import { expect, it, vi } from 'vitest';
import { internalsOf } from '../../../src/api/internals.ts';
import { BackendServer } from '../../../src/node/thread/backend-server.ts';
import { SharedMemory } from '../../../src/node/thread/shared-memory.ts';
import { threeVoters, voters } from '../../support/machines.ts';

it('after a block, what a listener reads agrees with its event', async () => {
  const { world, a, b } = await threeVoters();
  await world.until(b.withLock('job', Boolean), 2_000);
  a.leader('job');
  a.campaign('unasked').catch(() => {});
  await world.run(500);
  const pairs: [told: unknown, read: unknown][] = [];
  a.on('member', ({ member }) =>
    pairs.push([member, a.members.find(({ name }) => name === member.name)]),
  );
  a.on('leader', ({ election, leader }) => pairs.push([leader, a.leader(election).name]));
  const before = [a.members, a.leader('job')];

  world.machine('a').block(4_000_000);
  const { node: guest } = world.start('guest', { voters });
  await world.run(500);
  const lease = await world.until(b.campaign('job'), 1_000);
  await world.run(500);
  expect([a.members, a.leader('job')]).toEqual(before);
  await lease.release();
  await world.until(guest.close(), 2_000);
  await world.run(4_000);
  expect(pairs.length).toBeGreaterThanOrEqual(4);
  expect(pairs.map(([, read]) => read)).toEqual(pairs.map(([told]) => told));
});

it('a caller sees its own changes at once', async () => {
  const { world, a } = await threeVoters();
  a.leader('job');
  const lease = await world.until(a.campaign('job'), 2_000);
  a.setTags({ zone: 'east' });
  lease.setPayload('here');
  expect([a.self.tags['zone'], a.members[0].tags['zone']]).toEqual(['east', 'east']);
  expect(a.leader('job')).toMatchObject({ name: 'a', payload: 'here' });
  void lease.release();
  expect(a.leader('job').name).toBeNull();
});

it('the views of a hot path wait for the thread only once, and still follow the cluster', async () => {
  const { world, a, b } = await threeVoters();
  await world.until(b.campaign('job'), 2_000);
  await world.until(a.locate('job'), 1_000);
  const read = () => [a.members.length, a.self.name, a.leader('job').name, a.health().ready];
  read();
  const answer = vi.spyOn(BackendServer.prototype, 'answer');
  await world.run(90_000);
  expect([...read(), (await a.locate('job')).name]).toEqual([3, 'a', 'b', true, 'b']);
  world.link = () => false;
  await world.run(2_000);
  expect(read()).toEqual([3, 'a', null, false]);
  expect(answer).not.toHaveBeenCalled();
});

it('a lease that drains has time left', async () => {
  const { world, a } = await threeVoters();
  const lease = await world.until(a.campaign('job'), 2_000);
  lease.resign();
  await world.run(1_000);
  expect([a.isHeld('job'), internalsOf(a).backend.remainingMs('job') > 0]).toEqual([false, true]);
});

it('a health that has no room in shared memory is not read from there', () => {
  const memory = new SharedMemory(new ArrayBuffer(SharedMemory.BYTES));
  const read = (text: string) => (memory.writeHealth(text), memory.readHealth());
  expect(['größer', 'x'.repeat(9_000), 'short'].map(read)).toEqual(['größer', null, 'short']);
});

it('a closed node answers alike with and without a thread', async () => {
  const outcomes = async (options: object) => {
    const { world, a } = await threeVoters(options);
    await world.until(a.close(), 5_000);
    const calls = {
      save: () => internalsOf(a).backend.save('job', 1, null, undefined),
      saved: () => a.saved('job'),
      locate: () => a.locate('job'),
      status: () => a.status(),
      history: () => a.history(),
      broadcast: () => a.broadcast('topic'),
      changeVoters: () => a.changeVoters({ add: ['d'] }),
      forceVoters: () => a.forceVoters(['a']),
      cordon: () => a.cordon(),
      runSchedule: () => a.runSchedule('job'),
      withLock: () => a.withLock('job', Boolean),
      setTags: () => a.setTags({}),
      close: () => a.close(),
      views: () => [a.state, a.members.length, a.self.name, a.voters.total, a.health().live],
      leader: () => [a.leader('job').name, a.isHeld('job'), a.explain().length > 0],
    };
    const settle = async ([name, call]) => [
      name,
      await (async () => call())().catch((e) => e.code),
    ];
    return Object.fromEntries(await Promise.all(Object.entries(calls).map(settle)));
  };
  expect(await outcomes({})).toEqual(await outcomes({ maxBlockMs: false }));
});

it('the mirror has what the node knows, through joins, cordons, a cut and a clock that is set', async () => {
  const { world, a, b } = await threeVoters();
  const read = (side) => ({
    voters: side.voterNames(),
    hasQuorum: side.hasQuorum(),
    silent: side.silentVoters(),
    cordon: side.cordonReason(),
    leaseMs: side.longestLeaseMs(),
    clocks: [...side.voterClocks().current.keys()],
    names: ['mine', 'theirs'].map((name) => {
      const { name: leader, reason } = side.knownLeader(name);
      return [leader, reason, side.termOf(name), leader === 'a' && side.standby(name)];
    }),
  });
  const seen = new Set<string>();
  const compare = async (ms: number) => {
    await world.run(ms);
    const mirrored = read(internalsOf(a).backend);
    expect(mirrored).toEqual(read(world.machine('a').local));
    for (const [voter, wallMs] of world.machine('a').local.voterClocks().readings) {
      const lagMs = wallMs - internalsOf(a).backend.voterClocks().readings.get(voter)!;
      expect(Math.abs(lagMs)).toBeLessThanOrEqual(5);
    }
    seen.add(JSON.stringify(mirrored.names));
  };
  await world.until(b.campaign('theirs'), 2_000);
  const lease = await world.until(a.campaign('mine'), 2_000);
  a.leader('theirs');
  a.leader('mine');
  await compare(100);
  void b.campaign('mine', { priority: -5 });
  await compare(300);
  lease.resign();
  await compare(100);
  await lease.release();
  await world.until(a.cordon({ reason: 'disk' }), 1_000);
  await compare(300);
  world.machine('b').moveWallClock(-3_600_000);
  await compare(1_000);
  world.link = () => false;
  await compare(3_000);
  expect(seen.size).toBeGreaterThanOrEqual(4);
});

it('a reader gets a change that was on its way when it began', async () => {
  const { world, a, b } = await threeVoters();
  const { thread } = world.machine('a');
  const first = await world.until(b.campaign('other'), 2_000);
  a.campaign('other').catch(() => {});
  await world.run(100);
  thread.isStalled = true;
  const reader = a.observe('other');
  expect((await reader.next()).value.name).toBe('b');
  await first.release();
  await world.run(100);
  thread.isStalled = false;
  thread.schedule();
  expect((await world.until(reader.next(), 100)).value.name).toBe('a');
});

it('does not call a name free because it was when this node last used it', async () => {
  const { world, a, b } = await threeVoters();
  await world.until(a.withLock('job', Boolean), 2_000);
  await world.run(500);
  await world.until(b.campaign('job'), 2_000);
  expect(a.leader('job').reason).toBe('unknown');
  await world.run(100);
  expect(a.leader('job').name).toBe('b');
});
