import { expect, it } from 'vitest';
import { TestMachines } from '../support/machines.ts';

const warnings = (world: TestMachines, name: string): string[] =>
  world.log(name).filter((line) => /silent-seeds|nothing-received/.test(line));

it('a node warns once if no seed answers, and not at all if one answers in time', async () => {
  const world = new TestMachines();
  void world.start('seed').opened;
  world.kill('seed');
  // All nodes may have one list.
  const given = ['a:7946', 'db:7946'];
  const { node } = world.start('a', {}, undefined, undefined, { given, unresolved: () => [] });
  await world.run(2_000);
  expect(node.state).toBe('alone');
  expect(node.health()).toMatchObject({
    ready: true,
    reasons: [
      'the node is alone: no seed has answered',
      'no voters are known here, so nobody can lead',
    ],
  });
  const details: unknown[] = [];
  node.on('warning', (warning) => details.push(warning));
  await world.run(60_000);
  expect(details).toEqual([
    {
      code: 'silent-seeds',
      details: { seeds: 'db:7946', hint: expect.stringContaining('firewall') as string },
    },
  ]);
  const unknown = { given: ['db:7946'], unresolved: () => ['db:7946'] };
  const other = world.start('b', {}, undefined, undefined, unknown).node;
  other.on('warning', (warning) => details.push(warning));
  await world.run(10_000);
  expect(details[1]).toMatchObject({
    details: { hint: 'these names cannot be looked up: db:7946' },
  });

  const both = new TestMachines();
  for (const name of ['a', 'b']) both.start(name);
  await both.run(10_000);
  expect(['a', 'b'].flatMap((name) => warnings(both, name))).toEqual([]);
});

it.for([
  [['a'], true, 0],
  [['a'], false, 1],
  [['a', 'b', 'c'], true, 1],
] as const)(
  'with the voters %j and seeds that are only remembered (%s), a lone node warns %i times',
  async ([voters, areRemembered, times]) => {
    const world = new TestMachines();
    void world.start('seed').opened;
    world.kill('seed');
    const names = { given: ['127.0.0.1:7956'], areRemembered, unresolved: () => [] };
    const { node } = world.start('a', { voters }, undefined, undefined, names);
    await world.run(20_000);
    expect(node.state).toBe('alone');
    expect(warnings(world, 'a')).toHaveLength(times);
  },
);

it('a node that receives nothing warns once each time it is isolated', async () => {
  const world = new TestMachines();
  const nodes = ['a', 'b', 'c'].map((name) => world.start(name).node);
  await world.run(2_000);
  for (const times of [1, 2]) {
    world.link = (_, to) => to !== 'c';
    await world.run(30_000);
    expect(nodes[2]!.state).toBe('isolated');
    expect(warnings(world, 'c')).toEqual(
      Array.from({ length: times }, () => expect.stringContaining('nothing-received') as string),
    );
    world.link = () => true;
    await world.run(20_000);
    expect(nodes[2]!.state).toBe('joined');
  }
});

it('a node that has dropped its remembered peers says so, and how to return', async () => {
  const world = new TestMachines();
  const names = { given: ['typo:7946'], unresolved: () => [], dropped: () => '10.0.0.7:7946' };
  const { node } = world.start('a', {}, undefined, ['10.0.0.9:7946'], names);
  const hints: unknown[] = [];
  node.on('warning', ({ details }) => hints.push(details['hint']));
  await world.run(10_000);
  expect(hints).toEqual([expect.stringMatching(/^the seeds have changed.*such as 10.0.0.7:7946/)]);
});

it.for([
  [['a'], 'a', []],
  [['a'], 'a:7000', ['a:7000']],
  [['a', 'b', 'c'], 'a', ['10.0.0.9:7946']],
] as const)(
  'with the voters %j and its own name as the seed %s, a node calls %j silent',
  async ([voters, seed, silent]) => {
    const world = new TestMachines();
    const addresses = ['10.0.0.9:7946'];
    const names = { given: [seed], addresses: () => addresses, unresolved: () => [] };
    const { node } = world.start('a', { voters }, undefined, addresses, names);
    const named: unknown[] = [];
    node.on(
      'warning',
      ({ code, details }) => code === 'silent-seeds' && named.push(details['seeds']),
    );
    await world.run(20_000);
    expect(named).toEqual(silent);
  },
);
