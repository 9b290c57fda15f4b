// The outputs on the page are excerpts of what the product says in these situations.
import { expect, it, onTestFinished } from 'vitest';
import { historyLines } from '../../cli/status/history-text.ts';
import { statusLines } from '../../cli/status/status-text.ts';
import { createTestCluster } from '../../sim/testing/index.ts';
import { outputsOf } from '../support/manual.ts';

const refuse = () => Promise.reject(new Error('connect ECONNREFUSED 10.0.0.9:5432'));

/** By heading: the command, and how to get its output. The others are in `e2e/hosts/manual`. */
const SITUATIONS = {
  'Nobody leads': [
    'status',
    async (cluster, n1) => {
      void n1.lead('poller', () => {});
      await cluster.leader('poller');
      for (const name of ['n2', 'n3']) cluster.kill(name);
      await cluster.advance('90s');
      return statusLines(await cluster.until(n1.status()), false, false);
    },
  ],
  'Why does this node not lead?': [
    'explain poller',
    async (cluster, n1, n2) => {
      void n2.lead('poller', () => {});
      void n1.lead('poller', () => {}, { isHealthy: () => false });
      await cluster.advance('10s');
      return n1.explain('poller');
    },
  ],
  'Why does this job not move?': [
    'explain poller',
    async (cluster, n1, n2) => {
      void n2.lead('poller', () => {});
      await cluster.leader('poller');
      void n1.lead('poller', () => {}, { priority: 10 });
      await cluster.advance('10s');
      return n2.explain('poller');
    },
  ],
  'A cron job does not run': [
    'history invoices',
    async (cluster, n1, n2) => {
      void n2.schedule('invoices', '0 3 * * *', refuse);
      await cluster.advance('90s');
      const asked = { name: 'invoices' };
      return historyLines(await cluster.until(n1.history(asked)), asked);
    },
  ],
};

it('each command on the page has a situation', () => {
  const commands = Object.entries(outputsOf('troubleshooting'))
    .filter(([, [first]]) => first.startsWith('$'))
    .map(([heading]) => heading);
  expect(commands).toEqual(Object.keys(SITUATIONS));
});

it.each(Object.entries(SITUATIONS))('%s', async (heading, [command, outputIn]) => {
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const voters = ['n1', 'n2', 'n3'];
  const cluster = createTestCluster({ voters, stateDir: 's', now: '2026-03-02T02:59Z', logger });
  onTestFinished(() => cluster.close());
  const [typed, ...shown] = outputsOf('troubleshooting')[heading];
  expect(typed).toBe(`$ bellwether ${String(command)}`);
  const printed = (await outputIn(cluster, ...cluster.nodes)).join('\n');
  for (const line of shown) expect(`\n${printed}`).toContain(`\n${line}`);
});
