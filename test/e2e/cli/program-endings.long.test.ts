import { afterAll, beforeAll, expect, it } from 'vitest';
import { readProcess, signal } from '../../../cli/exec/guard/process-table.ts';
import { askAgentAt } from '../../../src/admin/ask-agent.ts';
import { needsHosts } from '../../support/hosts.ts';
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

const SCHEDULE = ['--schedule', '* * * * * *'];
const wordsOf = (kind, name) => {
  const client = ['exec', '--agent', '--socket', socket, '--election', name];
  const node = ['--name', 'own', '--voters', 'own', '--bind', '127.0.0.1:0', '--preset', 'lan'];
  return {
    lock: ['lock', name, '--verbose', '--socket', socket],
    exec: ['exec', ...node],
    'exec --schedule': ['exec', ...node, ...SCHEDULE],
    'exec --agent': client,
    'exec --agent --schedule': [...client, ...SCHEDULE],
    agent: ['agent', ...node, '--json', '--socket', `${socket}.own`],
  }[kind];
};
let names = 0;

it.for([
  ['exec', 'exit 1', 'stopped'],
  ['exec --agent', 'exit 1', 'stopped'],
  ['exec --agent', 'exit 0', 'kept'],
  ['lock', 'kill -9 $$', 'stopped'],
  ['lock', 'exit 0', 'kept'],
  ['lock', 'exit 1', 'kept'],
  ['exec --agent --schedule', 'kill -9 $$', 'stopped'],
  ['exec --agent --schedule', 'exit 1', 'kept'],
  ['lock', 'kill -PIPE $$', 'kept'],
  ['exec --agent --schedule', 'kill -PIPE $$', 'kept'],
  ['exec --agent', 'kill -PIPE $$', 'stopped'],
])('under %s, after %s, a detached child is %s', async ([kind, end, fate], { onTestFinished }) => {
  const script = `pid=$(setsid -f sh -c 'echo $$; exec sleep 60 >&- 2>&-')
    printf '{"event":"child","pid":%s}\\n' $pid; ${end}`;
  const words = [...wordsOf(kind, `job${(names += 1)}`), '--json', '--', 'sh', '-c', script];
  const command = new Started(words, ['setsid']); // without the terminal of whoever runs the tests
  onTestFinished(async () => {
    command.kill('SIGTERM');
    await command.ended();
    for (const { pid } of command.lines) signal(pid, 'SIGKILL');
  });
  const { pid } = await command.line('child');
  await expect.poll(() => command.stderr, SOON).toContain('"action":"ended"');
  expect(readProcess(pid) === null ? 'stopped' : 'kept').toBe(fate);
  expect(command.stderr.includes('leftovers-stopped')).toBe(fate === 'stopped');
});

/** Node's option that sends SIGTERM just before the listener of the start is removed. */
const SIGNAL_AT_START = `--import=data:text/javascript,${encodeURIComponent(`
  delete process.env.NODE_OPTIONS;
  const { off } = process;
  process.off = (name, listener) => {
    if (name === 'SIGTERM') process.kill(process.pid, name), (process.off = off);
    return off.call(process, name, listener);
  };`)}`;

it.for([
  ['agent', 0],
  ['exec', 143],
  ['exec --schedule', 0],
  ['exec --agent', 143],
  ['exec --agent --schedule', 0],
  ['lock', 143],
])('%s obeys a stop signal that comes while it starts', async ([kind, code]) => {
  const words = [
    ...wordsOf(kind, `job${(names += 1)}`),
    ...(kind === 'agent' ? [] : ['--', 'sleep', '60']),
  ];
  const command = new Started(words, ['setsid', 'env', `NODE_OPTIONS=${SIGNAL_AT_START}`]);
  expect(await command.ended(), command.stderr).toEqual({ code, signal: null });
});

it('process 1 of a container obeys a stop signal while it loads', async (context) => {
  needsHosts(context);
  // `main.ts` listens for SIGUSR1 before it loads a command.
  const early = encodeURIComponent(
    `process.on('newListener', (name) => name === 'SIGUSR1' && process.kill(process.pid, 'SIGTERM'))`,
  );
  const container = ['unshare', '--pid', '--kill-child', '--mount-proc'];
  const command = new Started(wordsOf('agent', ''), [
    ...container,
    'env',
    `NODE_OPTIONS=--import=data:text/javascript,${early}`,
  ]);
  expect((await command.ended()).code).toBeOneOf([0, 143]);
});
