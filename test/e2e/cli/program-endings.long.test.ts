import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { askAgentAt } from '../../../src/admin/ask-agent.ts';
import { project } from '../../support/peers.ts';
import { MAIN, Started, addressOf, agent, endAll, run, socketOf } from '../../support/processes.ts';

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

describe.skipIf(process.platform !== 'linux' || !existsSync('/usr/bin/script'))(
  'at a terminal',
  () => {
    function lock(script, rest = '') {
      const cwd = project({ 'run.sh': script });
      const line = `before=$(stty -g)
        "$NODE" "$MAIN" lock tty --socket ${socket} -- sh run.sh ${rest}
      code=$?; until [ "$(stty -g)" = "$before" ]; do sleep 0.1; done; echo "restored $code."`;
      const env = { ...process.env, SHELL: '/bin/sh', NODE: process.execPath, MAIN };
      const child = spawn('script', ['--quiet', '--command', line, '/dev/null'], { cwd, env });
      onTestFinished(() => void child.kill('SIGKILL'));
      let screen = '';
      child.stdout.on('data', (text) => (screen += text));
      const shows = async (text) => {
        await expect.poll(() => screen, SOON).toContain(text);
        return screen;
      };
      return { cwd, shows, type: (keys) => child.stdin.write(keys) };
    }

    it('the command reads a password, and keeps its arguments, output and exit code', async () => {
      const script = 'stty -echo; echo asks >/dev/tty; read p </dev/tty; echo "$p $1"; exit 7';
      const { cwd, shows, type } = lock(script, `"it's \\$x" >out`);
      await shows('asks');
      type('sesame\r');
      expect(await shows('restored')).toBe('asks\r\nrestored 7.\r\n');
      expect(readFileSync(join(cwd, 'out'), 'utf8')).toBe("sesame it's $x\n");
    });

    it('Ctrl-C ends the command, and what it leaves is stopped', async () => {
      const { shows, type } = lock("(trap '' INT; echo runs; exec sleep 60) & wait");
      await shows('runs');
      type('\x03');
      expect(await shows('restored 130.')).toContain('has left processes running');
    });

    it('a command in a pipeline is told why it has none', async () => {
      await lock('read p </dev/tty', '| cat').shows('because lock writes to a pipe');
    });

    it('a stubborn command is killed when the lock is lost', async () => {
      const { shows } = lock('trap "" TERM; echo "$$ runs"; sleep 60');
      const pid = Number(/(\d+) runs/.exec(await shows('runs'))[1]);
      started.kill('SIGSTOP');
      onTestFinished(() => started.kill('SIGCONT'));
      await shows('restored 76.');
      expect(() => process.kill(pid, 0)).toThrow('ESRCH');
    });
  },
);
