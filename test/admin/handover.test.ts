import { expect, it } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';
import { agentNodeOf } from '../../src/admin/agent-node.ts';
import { runControl } from '../../src/admin/commands/control.ts';
import { silentLogger } from '../../src/common/logger.ts';
import { untilAborted } from '../../src/node/waiting.ts';
import { voters } from '../support/machines.ts';

it.each([
  ['schedule', false, (node) => node.schedule('report', '0 2 * * *', () => {})],
  ['worker', true, (node) => node.lead('report', ({ signal }) => untilAborted(signal))],
])('handover says whether a %s stays', async (_, stays, start) => {
  const cluster = createTestCluster({ voters, logger: silentLogger });
  for (const node of cluster.nodes) void start(node);
  await cluster.advance('30s');
  const from = await cluster.leader('report');
  const to = voters.find((name) => name !== from);
  const agent = agentNodeOf(cluster.node(from));
  const leading = { get: (name) => agent.placement.jobs.get(name)?.tenure?.lease };
  const on = { ...agent, leading, elections: [] };
  const { result } = await cluster.until(runControl(on, `handover report ${to}`));
  expect(result).toMatch(
    stays ? /^handed over to \w$/ : /^handed over to \w, but it will not stay/,
  );
  await cluster.advance('1s');
  expect(await cluster.leader('report')).toBe(to);
  await cluster.advance('30s');
  expect(await cluster.leader('report')).toBe(stays ? to : from);
});
