import { describe, expect, it } from 'vitest';
import { TestMachines, voters } from '../support/machines.ts';

describe.each(['a start', 'an outage'])('after %s, workers that resign at once', (event) => {
  it.each([
    ['b', false],
    ['bc', false],
    ['bc', true],
  ])('on %s leave their jobs to the others (in groups: %s)', async (sick, hasGroups) => {
    const world = new TestMachines();
    const jobs = Array.from({ length: 9 }, (_, i) => `job${i}`);
    const resigned: string[] = [];
    let isSick = event === 'a start';
    for (const name of voters) {
      const { node, opened } = world.start(name, { voters });
      await world.until(opened, 1_000);
      for (const job of jobs)
        void node.lead(
          job,
          (lease) => {
            if (!isSick || !sick.includes(name)) return;
            resigned.push(`${name} ${job}`);
            void lease.resign();
          },
          hasGroups ? { group: job } : {},
        );
    }
    await world.run(1_500);
    if (!isSick) {
      world.link = () => false;
      await world.run(1_500);
      isSick = true;
      world.link = () => true;
      await world.run(1_500);
    }
    expect(resigned.length).toBeGreaterThan(0);
    expect(resigned.length).toBe(new Set(resigned).size);
    for (const job of jobs)
      expect(voters.filter((one) => !sick.includes(one))).toContain(world.leader(job));
  });
});
