import { afterAll, beforeAll, expect, it } from 'vitest';
import { askAgentAt } from '../../../src/admin/ask-agent.ts';
import { Started, addressOf, agent, endAll, run, socketOf } from '../../support/processes.ts';

const SOON = { timeout: 20_000, interval: 100 };
const SETTINGS = ['--voters', 'n1', '--preset', 'lan'];
let started, socket, http;
beforeAll(async () => {
  started = agent('n1', ...SETTINGS, '--no-election', '--http', '127.0.0.1:0');
  socket = await socketOf(started);
  http = (await started.line('http'))['address'];
});
afterAll(endAll);

it('status and the metrics show crashed programs until they are forgotten', async () => {
  const exec = (name) => ['exec', '--agent', '--socket', socket, '--election', name, '--'];
  const metrics = async () => (await fetch(`http://${http}/metrics`)).text();
  const crashed = async () => new Set((await metrics()).match(/(?<=abandoned\{election=")\w+/g));
  const stopped = new Started([...exec('stopped'), 'sleep', '60']);
  await expect.poll(metrics, SOON).toContain('is_leader{election="stopped",node="n1"} 1');
  stopped.kill('SIGTERM');
  await stopped.ended();
  await run(...exec('client'), 'false');
  const node = ['--name', 'n2', '--bind', '127.0.0.1:0', '--cluster', `e2e-${process.pid}`];
  await run(
    'exec',
    ...node,
    ...SETTINGS,
    '--join',
    await addressOf(started),
    '--election',
    'own',
    '--',
    'false',
  );
  await expect.poll(crashed, SOON).toEqual(new Set(['client', 'own']));
  const { body } = await askAgentAt(socket)('GET', '/status', AbortSignal.timeout(20_000));
  expect(body['summary']).toContain('2 jobs have crashed');
  expect((await run('forget', 'own', '--socket', socket)).code).toBe(0);
  await expect.poll(crashed, SOON).toEqual(new Set(['client']));
}, 60_000);

it('lock says that it stops what the command has left', async () => {
  const { code, stderr } = await run(
    'lock',
    'x',
    '--socket',
    socket,
    '--',
    'sh',
    '-c',
    'sleep 60 &',
  );
  expect([code, stderr]).toEqual([0, expect.stringContaining('has left processes running')]);
});
