import { describe, expect, it } from 'vitest';
import { addAgentOptions, planAgent } from '../../cli/agent/agent-options.ts';
import { ConfigurableCommand } from '../../cli/common/environment.ts';
import { runVoters } from '../../src/admin/commands/voters-control.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { silentLogger } from '../../src/common/logger.ts';
import { currentScenario } from '../../src/deprecated/scenario.ts';
import { checkOptions } from '../../src/options/validate.ts';
import { TestMachines, threeVoters, voters } from '../support/machines.ts';
import { stateOf } from '../support/promises.ts';

/** Three voters and the spare node d, all with state directories. */
async function withSpare(options = {}) {
  const world = new TestMachines();
  for (const name of [...voters, 'd'])
    world.start(name, { voters, stateDir: name, replaceVoterAfterMs: 0, ...options });
  await world.run(2_000);
  return world;
}

const warningsOf = (world: TestMachines, name: string) =>
  world.node(name).metrics()['warnings.deprecated'];

describe('an option of 0.1 that only tuned something', () => {
  it('is accepted, with one warning for all of them', async () => {
    const options = { voters: ['a'], reclaim: true, weights: [2], weight: 1, bootstrapExpect: 1 };
    checkOptions(options);
    const world = new TestMachines();
    world.start('a', options, silentLogger);
    await world.run(1_000);
    expect(warningsOf(world, 'a')).toBe(1);
  });

  it('is `fair`, which warns once however many campaigns have it', async () => {
    const { world, a } = await threeVoters();
    const warnings = [];
    a.on('warning', (warning) => void warnings.push(warning));
    const leases = [a.campaign('x', { fair: true }), a.campaign('y', { fair: true })];
    void a.lead('z', () => {}, { fair: true });
    await world.run(2_000);
    expect((await Promise.all(leases)).map(({ held }) => held)).toEqual([true, true]);
    expect(warnings).toEqual([{ code: 'deprecated', details: { options: 'fair' } }]);
  });

  it('is refused if it gives voters unequal weights', async () => {
    expect(() => checkOptions({ voters: ['a', 'b'], weights: [2, 1] })).toThrow(/witness/);
    const node = (await withSpare()).node('a');
    expect(() => node.forceVoters(['a', 'b'], [2, 1])).toThrow(/one vote/);
    await expect(node.changeVoters({ weigh: { b: 2 } })).rejects.toThrow(/one vote/);
  });

  it('is named by its flag on the command line', async () => {
    const plan = async (line: string) => {
      const command = addAgentOptions(new ConfigurableCommand('agent')).exitOverride();
      await command.parseAsync(line.split(' '), { from: 'user' });
      return planAgent(command.opts());
    };
    const { settings, elections } = await plan(
      '--name c --voters a,b --weights 1,1 --reclaim --leaders voters',
    );
    expect(settings.ignoredOptions).toEqual(['--reclaim', '--weights']);
    expect(elections).toEqual([]);
    await expect(plan('--voters a,b --weights 2,1')).rejects.toThrow(/--weights must be equal/);
  });
});

describe("leaders: 'voters'", () => {
  it('refuses the campaign of a node that can never vote', async () => {
    const { world } = await threeVoters();
    const { node } = world.start('d', { voters, leaders: 'voters' });
    await world.run(500);
    await expect(node.campaign('job')).rejects.toMatchObject({ code: 'ERR_NOT_CANDIDATE' });
  });

  it('lets a node lead for just as long as it is a voter', async () => {
    const world = await withSpare({ leaders: 'voters' });
    void world.node('d').lead('job', () => {});
    await world.run(3_000);
    expect(world.leader('job')).toBeNull();

    await world.until(world.node('a').changeVoters({ add: ['d'] }), 10_000);
    await world.run(1_000);
    expect(world.leader('job')).toBe('d');

    await world.until(world.node('a').changeVoters({ remove: ['d'] }), 10_000);
    await world.run(3_000);
    expect(world.leader('job')).toBeNull();
  });

  it('withdraws the waiting bid of a voter that is removed', async () => {
    const world = await withSpare({ leaders: 'voters' });
    const lease = await world.until(world.node('a').campaign('job'), 5_000);
    const waiting = world.node('c').campaign('job');
    await world.until(world.node('a').changeVoters({ replace: { c: 'd' } }), 10_000);
    void lease.release();
    await world.run(3_000);
    expect(world.leader('job')).toBeNull();
    expect(await stateOf(waiting)).toBe('pending');
  });
});

it('`voters exclude` and `include` take a vote away and give it back', async () => {
  const world = await withSpare();
  const node = world.node('a');
  await world.until(runVoters(node, ['exclude', 'c']), 10_000);
  expect(node.voters).toMatchObject({ voters: ['a', 'b'], total: 2 });
  await world.until(runVoters(node, ['include', 'c']), 10_000);
  expect(node.voters).toMatchObject({ voters, total: 3 });
});

describe('onSilence', () => {
  const listen = (node, afterMs: number) => {
    const events = [];
    const stop = node.onSilence(afterMs, ({ member, silent, silentMs }) =>
      events.push([member.name, silent, Math.round(silentMs)]),
    );
    return { events, stop };
  };

  it('tells each listener after its own time, and again when the member is back', async () => {
    const { world, a } = await threeVoters();
    const [soon, late, never, removed] = [0, 3_000, 60_000, 3_000].map((ms) => listen(a, ms));
    world.pause('c');
    await world.run(2_000);
    removed.stop();
    expect([soon.events, late.events]).toEqual([[['c', true, 0]], []]);
    await world.run(3_000);
    expect(late.events).toEqual([['c', true, 3_000]]);
    world.resume('c');
    await world.run(5_000);
    expect(late.events.slice(1)).toEqual([['c', false, expect.toSatisfy((ms) => ms > 4_000)]]);
    expect([never.events, removed.events]).toEqual([[], []]);
  });

  it('counts a silence that began before the listener was added', async () => {
    const { world, a } = await threeVoters();
    world.pause('c');
    await world.run(5_000);
    const { events } = listen(a, 2_000);
    await world.run(1);
    expect(events).toEqual([['c', true, expect.toSatisfy((ms) => ms > 4_000)]]);
  });

  it.each([-1, NaN, '5', Infinity])('refuses the time %o', async (afterMs) => {
    const { a } = await threeVoters();
    expect(() => a.onSilence(afterMs, () => {})).toThrow(/afterMs/);
  });
});

it('the event `elect` tells the next leader so while the present one still leads', async () => {
  const { world, a, b, c } = await threeVoters();
  const seen = [];
  for (const node of [a, b, c])
    node.on('elect', ({ next, withinMs }) => void seen.push([node.name, next, withinMs]));
  void a.lead('job', () => {});
  await world.run(2_000);
  void b.lead('job', () => {});
  await world.run(1_000);
  expect(seen.splice(0)).toEqual([['b', true, 600]]);

  void c.lead('job', () => {}, { priority: 5 });
  await world.run(1_000);
  expect(seen.splice(0).sort((x, y) => x[0].localeCompare(y[0]))).toEqual([
    ['b', false, 0],
    ['c', true, 600],
  ]);

  world.kill('a');
  await world.run(2_000);
  expect(world.leader('job')).toBe('c');
  expect(seen).toEqual([['b', true, 600]]);
});

describe('a scenario file of 0.1', () => {
  const former = {
    name: 'former',
    question: 'Does it run?',
    preset: 'lan',
    nodes: 4,
    voters: 3,
    stateDirs: true,
    leaders: 'voters',
    founding: true,
    reclaim: true,
    weights: [1, 1, 1],
    order: { groups: 2, fair: true },
    steps: [{ at: '5s', do: 'voters', node: 'n1', change: { exclude: ['n2'], weigh: { n3: 2 } } }],
    duration: '20s',
    marks: ['voter-cold-start', 'all-down'],
  };

  it('becomes a plan, and what has no effect is named', () => {
    const { scenario, ignored } = currentScenario(former);
    const { plan } = planOfScenario(scenario);
    expect(ignored.join()).toBe('reclaim,founding,weights,fair,weigh,the mark voter-cold-start');
    expect(plan.nodes.map(({ witness }) => witness === true)).toEqual([false, false, false, true]);
    expect(plan.steps[0].change).toEqual({ remove: ['n2'] });
    expect(plan.marks).toEqual(['all-down']);
  });

  it('still gets an error for a wrong value', () => {
    const { scenario } = currentScenario({ ...former, leaders: 'nobody' });
    expect(() => planOfScenario(scenario)).toThrow(/leaders/);
  });
});
