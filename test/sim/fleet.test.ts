import { describe, expect, it } from 'vitest';
import { plainStore } from '../../sim/app/resources.ts';
import { simulate } from '../../sim/app/simulate.ts';
import { tellRun } from '../../sim/run/report.ts';
import { runPlan } from '../../sim/run/run.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { createTestCluster } from '../../sim/testing/test-cluster.ts';

const scenario = {
  role: 'member',
  nodes: 4,
  steps: [
    { at: '3s', do: 'partition', sides: [['n1', 'n2'], 'rest'], for: '10s' },
    { at: '25s', do: 'restart', node: 'n1', down: '2s' },
  ],
  duration: '30s',
};
const MIXED = { role: 'member', nodes: [{ role: 'candidate' }, {}, {}], duration: '10s' };

describe('a test cluster of members', () => {
  it('survives the loss of its first node', async () => {
    const cluster = createTestCluster({ role: 'member' });
    for (const name of 'ab') await cluster.add(name);
    cluster.kill('a');
    const c = await cluster.add('c');
    expect(c.members.map(({ name }) => name)).toContain('b');
    await cluster.restart('a');
    await cluster.advance('5s');
    expect((await cluster.until(c.status())).summary).toBe('3 of 3 members run');
    await cluster.close();
  });

  it('takes the role or voters', () => {
    expect(() => createTestCluster({})).toThrow("pass role: 'member'");
    expect(() => createTestCluster({ role: 'member', voters: ['a'] })).toThrow('leave out voters');
  });
});

describe('a scenario of members', () => {
  it('measures the detection, and misses no leader', () => {
    const text = tellRun(runPlan(planOfScenario(scenario).plan), '').join('\n');
    expect(text).toMatch(/detection +at most[^]*PASS/);
    expect(text).not.toMatch(/lead|WARNING/);
  });

  it.each([scenario, MIXED])(
    'elects in each partition, and can be exported',
    { tags: 'slow' },
    (file) => {
      const { plan, name, question } = planOfScenario({ ...file, parts: ['cache'], notices: true });
      expect(runPlan(plan)).toMatchObject({ verdict: 'pass', excuse: null });
      expect(planOfScenario(scenarioOfPlan(plan, name, question)).plan).toEqual(plan);
    },
  );

  it.each([
    [{ voters: 3 }, 'leave it out'],
    [{ saves: true }, 'saves needs voters'],
    [{ steps: [{ at: '1s', do: 'crash', node: 'leader' }] }, 'members have no leader'],
    [{ nodes: [{}, { role: 'candidate' }] }, 'a member does not vote'],
  ])('refuses %j', (wrong, message) => {
    expect(() => planOfScenario({ ...scenario, ...wrong })).toThrow(message);
  });
});

describe('simulate, for members', { tags: 'slow' }, () => {
  it('runs the service through the faults', async () => {
    const missed = new Set();
    async function service(node, { sleep }) {
      node.subscribe('tick', () => {});
      while (node.name === 'n4') {
        await sleep(1_000);
        for (const name of (await node.broadcast('tick', 'x')).missed) missed.add(name);
      }
    }
    expect(await simulate({ scenario, service })).toMatchObject({
      outcome: 'safe',
      verdict: '5 starts of the service, without a job; no problem',
    });
    expect([...missed].map(String).sort()).toEqual(['n1', 'n2']);
  });

  it('does not call a listener safe that throws', async () => {
    const service = (node) => void node.on('failed', ({ typo }) => typo.name);
    expect((await simulate({ scenario, service })).outcome).toBe('unsafe');
  });

  it('does not call a subscriber safe that throws', async () => {
    async function service(node) {
      node.subscribe('tick', ({ typo }) => typo.name);
      await node.broadcast('tick', 'x');
    }
    expect((await simulate({ scenario, service })).outcome).toBe('unsafe');
  });

  it('is inconclusive if a given resource is never used', async () => {
    const report = await simulate({ scenario, service: () => {}, resources: { db: plainStore() } });
    expect(report.outcome).toBe('inconclusive');
  });

  it('runs a job only beside candidates', async () => {
    const job = ({ use }) => void use.store.write(1);
    await expect(simulate({ scenario, job })).rejects.toThrow('the role member');
    expect((await simulate({ scenario: MIXED, job })).runs).toMatchObject([{ node: 'n1' }]);
  });
});
