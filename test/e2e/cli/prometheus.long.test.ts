import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { createNode } from '../../../src/index.ts';
import { registerMetrics } from '../../../src/api/metrics/metrics.ts';
import { addressOf, agent, endAll } from '../../support/processes.ts';
import { Prometheus } from '../../support/prometheus.ts';
import { roomyAgent } from '../../support/roomy.ts';
import { ROOT } from '../../support/source.ts';

const isMissing = spawnSync('prometheus', ['--version']).error !== undefined;
const SOON = { timeout: 20_000, interval: 500 };

/** The queries of the dashboard as Grafana would send them, each with the title of its panel. */
function boardQueries(): readonly (readonly [title: string, query: string])[] {
  const { panels } = JSON.parse(
    readFileSync(join(ROOT, 'deploy/grafana/bellwether.json'), 'utf8'),
  ) as {
    panels: readonly { readonly title: string; readonly targets: readonly { expr: string }[] }[];
  };
  return panels.flatMap(({ title, targets }) =>
    targets.map(({ expr }) => [
      title,
      expr
        .replaceAll('$job', '.*')
        .replaceAll('$__rate_interval', '1m')
        .replaceAll('$__range', '5m'),
    ]),
  );
}

/** A single node with each kind of job, of which one fails. @returns Where its metrics are. */
async function serviceWithJobs(): Promise<string> {
  const node = await createNode({ name: 'app', voters: ['app'], bind: '127.0.0.1:0' });
  void node.schedule('report', '* * * * * *', () => {});
  void node.distribute('meters', ['hall'], () => {});
  void node.lead('mail', () => Promise.reject(new Error('no mail server')));
  void node.lead('rotation', () => {}, { maxTenureMs: 60_000 });
  const registry = new Registry();
  registerMetrics(node, registry);
  const server = createServer((_, response) => {
    response.setHeader('content-type', registry.contentType);
    void registry.metrics().then((text) => response.end(text));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => (server.close(), node.close()));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

// On Debian: apt-get install prometheus
describe.skipIf(isMissing)('Prometheus', () => {
  let prometheus: Prometheus | null = null;
  afterEach(async () => {
    await prometheus?.end();
    prometheus = null;
    await endAll();
  });

  it('sees a takeover, and raises and ends alerts', { timeout: 90_000 }, async () => {
    const start = async (name: string, ...more: string[]) => {
      const started = roomyAgent(name, '--voters', 'n1,n2,n3', ...more);
      const { address } = await started.line('http');
      return { started, seed: await addressOf(started), instance: String(address) };
    };
    const anyPort = ['--http', '127.0.0.1:0'];
    const first = await start('n1', ...anyPort);
    const agents = [
      first,
      await start('n2', ...anyPort, '--join', first.seed),
      await start('n3', ...anyPort, '--join', first.seed),
    ];
    // All agents drop the datagrams of this one and warn. So an agent that has warned still runs
    // after the leader is killed.
    agent('stranger', '--cluster', 'another', ...agents.flatMap(({ seed }) => ['--join', seed]));
    const server = await Prometheus.start([
      ...agents.map(({ instance }) => instance),
      await serviceWithJobs(),
    ]);
    prometheus = server;
    const leaders = async () =>
      Object.keys(await server.values('bellwether_is_leader{election="leader"} == 1'));
    await expect.poll(() => server.values('sum(bellwether_ready)'), SOON).toEqual({ '': 4 });
    await expect.poll(leaders, SOON).toHaveLength(1);
    const warned = `BellwetherWarning ${first.instance}`;
    await expect.poll(() => server.firing(), SOON).toContain(warned);

    const [leader] = await leaders();
    const killed = agents.find(({ instance }) => instance === leader)!;
    killed.started.kill('SIGKILL');
    const [, lastTakeover] = boardQueries().find(([title]) => title === 'Last takeover')!;
    // A lease is 3 s, and was renewed at most 0.75 s before.
    await expect.poll(async () => (await server.values(lastTakeover))[''], SOON).toBeGreaterThan(2);
    await expect.poll(() => server.firing(), SOON).toContain(`BellwetherNodeDown ${leader}`);

    const paused = agents.find(({ instance }) => instance !== leader)!;
    paused.started.kill('SIGSTOP');
    await new Promise((resolve) => setTimeout(resolve, 1_500));
    paused.started.kill('SIGCONT');
    const lateness = async () =>
      (await server.values('bellwether_event_loop_lateness_seconds'))[paused.instance];
    await expect.poll(lateness, SOON).toBeGreaterThan(1.2);

    const emptyPanels = async () => {
      const results = await Promise.all(
        boardQueries().map(async ([title, query]) => [title, await server.values(query)] as const),
      );
      return results
        .filter(([, values]) => !Object.values(values).some(Number.isFinite))
        .map(([title]) => title);
    };
    await expect.poll(emptyPanels, SOON).toEqual([]);

    await start('again', '--http', leader!, '--join', paused.seed);
    await expect.poll(() => server.firing(), SOON).not.toContain(`BellwetherNodeDown ${leader}`);
  });
});
