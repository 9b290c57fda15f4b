import { expect, it } from 'vitest';
import { threeVoters, voters } from '../support/machines.ts';

/** Three voters with a schedule, and the members whose clocks they call wrong. */
async function scheduled() {
  const { world } = await threeVoters();
  const wrong = new Set();
  const runs = { count: 0 };
  for (const node of voters.map((name) => world.node(name))) {
    node.on('warning', ({ code, details }) => code === 'clock-wrong' && wrong.add(details.member));
    void node.schedule('job', '*/5 * * * * *', () => void (runs.count += 1));
  }
  await world.run(6_000);
  const sleep = async (): Promise<void> => {
    for (const machine of world.running) machine.suspend(120_000_000);
    for (const { node } of world.running) node.explain('job'); // reads the voters' time at once
    runs.count = 0;
    await world.run(15_000);
  };
  return { world, wrong, runs, sleep };
}

it.each([[[]], [['c']]])(
  'no clock is wrong after a sleep, with the dead voters %j',
  async (dead) => {
    const { world, wrong, runs, sleep } = await scheduled();
    for (const name of dead) world.kill(name);
    await world.run(3_000);
    await sleep();
    expect(runs.count).toBeGreaterThanOrEqual(2);
    expect([...wrong]).toEqual([]);
  },
);

it('a clock that is wrong after a sleep is still reported', async () => {
  const { world, wrong, sleep } = await scheduled();
  world.machine('c').moveWallClock(-120_000);
  await sleep();
  expect([...wrong]).toEqual(['c']);
});

it.each([[[]], [['c']]])(
  'no clock is wrong when all are set at once, with the dead voters %j',
  async (dead) => {
    const { world, wrong } = await scheduled();
    for (const name of dead) world.kill(name);
    for (let i = 0; i < 20; i += 1) {
      for (const machine of world.running) machine.moveWallClock(3_600_000);
      for (const { node } of world.running) node.explain('job');
      await world.run(211 * i);
    }
    expect([...wrong]).toEqual([]);
    world.machine('a').moveWallClock(3_600_000);
    await world.run(15_000);
    expect([...wrong]).toEqual(['a']);
  },
);
