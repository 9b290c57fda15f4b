import { beforeEach, describe, expect, it } from 'vitest';
import { foundedBy } from '../../src/startup/init-cluster.ts';
import { TestMachines } from '../support/machines.ts';

let world: TestMachines;
beforeEach(() => {
  world = new TestMachines();
});

/** Starts nodes one after the other. The first letter of a name is the machine. */
async function start(names: string, options = {}) {
  for (const name of names.split(' ')) {
    if (world.all.length === 0 && !('voters' in options)) world.disks.set(name, foundedBy(name, 7));
    world.start(name, { stateDir: name, machine: name[0]!, ...options });
    await world.run(20);
  }
}

async function votersLater(asked = 'a1') {
  await world.run(10_000);
  return world.node(asked).voters.voters.join(' ');
}

describe('the voters that a cluster chooses', () => {
  it('are on other machines, although nodes on the first one have run for longer', async () => {
    await start('a1 a2 a3 b1 b2 c1');
    await world.run(1_500);
    expect(world.log('a1').filter((line) => /^voters.*(a2|a3|b2)/.test(line))).toEqual([]);
    expect(await votersLater()).toBe('a1 b1 c1');
  });

  it('are on a single machine at first, and move when more come, while a leader stays', async () => {
    await start('a1 a2 a3');
    expect(await votersLater()).toBe('a1 a2 a3');
    const leading = world.node('a2').campaign('job');
    await start('b1 b2');
    expect(await votersLater()).toBe('a1 a3 b1');
    await start('c1');
    expect(await votersLater()).toBe('a1 b1 c1');
    expect((await leading).held).toBe(true);
    void world.node('b2').lead('job', () => {});
    for (const name of ['a1', 'a2', 'a3']) world.kill(name);
    await world.run(3_000);
    expect(world.leader('job')).toBe('b2');
  });

  it('do not grow to five if one machine would then have a quorum', async () => {
    await start('a1 b1 c1 a2 a3', { votersWanted: 5 });
    expect(await votersLater()).toBe('a1 b1 c1');
    await start('b2', { votersWanted: 5 });
    expect(await votersLater()).toBe('a1 a2 b1 b2 c1');
  });

  it('replace a dead one from a machine without a vote', async () => {
    await start('a1 b1 c1 a2 d1', { voters: ['a1', 'b1', 'c1'], replaceVoterAfterMs: 1_000 });
    world.kill('c1');
    expect(await votersLater()).toBe('a1 b1 d1');
    expect(world.log('a1').filter((line) => /^voters.*a2/.test(line))).toEqual([]);
  });

  it('move on from a replacement on a machine that had a vote', async () => {
    const options = { voters: ['a1', 'b1', 'c1'], replaceVoterAfterMs: 1_000 };
    await start('a1 b1 c1 a2', options);
    world.kill('c1');
    expect(await votersLater()).toBe('a1 a2 b1');
    await start('d1', options);
    expect(await votersLater()).toBe('a1 b1 d1');
  });

  it('lose the fourth one that an unfinished move has left', async () => {
    await start('a1 b1 c1 a2');
    await votersLater();
    const adding = world.node('b1').changeVoters({ add: ['a2'] });
    expect(await votersLater()).toBe('a1 b1 c1');
    expect((await adding).after.voters).toContain('a2');
  });

  it.each([
    ['a user has named them', { voters: ['a1', 'a2', 'a3'] }],
    ['replacement is off', { replaceVoterAfterMs: 0 }],
  ])('stay if %s', async (_, options) => {
    await start('a1 a2 a3', options);
    await votersLater();
    await start('b1 c1', options);
    expect(await votersLater()).toBe('a1 a2 a3');
  });
});

describe('the warning of a machine with a quorum', () => {
  function warningsOf(name: string) {
    const warnings: unknown[] = [];
    world.node(name).on('warning', ({ code, details }) => {
      if (code === 'votes-on-one-machine') warnings.push(details);
    });
    return warnings;
  }

  it('comes once, and only when there is a second machine', async () => {
    const options = { voters: ['a1', 'a2', 'b1'] };
    await start('a1 a2', options);
    const warnings = warningsOf('a1');
    await votersLater();
    expect(warnings).toEqual([]);
    await start('b1', options);
    await votersLater();
    await start('c1', options);
    await votersLater();
    expect(warnings).toEqual([{ voters: 'a1, a2', total: 3 }]);
  });

  it('does not come for votes on three machines', async () => {
    await start('a1 b1 c1 a2', { voters: ['a1', 'b1', 'c1'] });
    const warnings = warningsOf('a1');
    await votersLater();
    expect(warnings).toEqual([]);
  });
});
