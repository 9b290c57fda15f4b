import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Started, addressOf, agent, endAll, run, socketOf } from '../../support/processes.ts';

const SOON = { timeout: 20_000, interval: 25 };

let dir: string;
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'stopping-'))));
afterEach(async () => {
  await endAll();
  rmSync(dir, { recursive: true });
});

const socket = (name: string) => join(dir, `${name}.sock`);

async function start(name: string, ...flags: string[]) {
  const own = ['--no-election', '--preset', 'lan', '--socket', socket(name), '--machine', name];
  const started = agent(name, '--voters', 'n1', ...own, ...flags);
  await socketOf(started);
  return started;
}

/** A program that needs more than a lease to stop, and then leaves a file. */
function exec(name: string, seconds = 3) {
  const script = `trap 'sleep ${seconds}; touch ${dir}/clean-${name}; exit' TERM; touch ${dir}/runs-${name}; while :; do sleep 0.1; done`;
  const flags = ['--agent', '--socket', socket(name), '--election', 'db'];
  return new Started(['exec', ...flags, '--', 'sh', '-c', script]);
}
const has = (file: string) => existsSync(join(dir, file));

it('an agent that stops lets its client drain, also after its socket was removed', async () => {
  const n1 = await start('n1');
  exec('n1');
  await expect.poll(() => has('runs-n1'), SOON).toBe(true);
  rmSync(socket('n1'));
  await n1.line('warning', { code: 'socket-removed' });
  expect((await run('leave', '--socket', socket('n1'))).code).toBe(0);
  expect(has('clean-n1')).toBe(true);
});

it('a voter with a short lease stays for the default drain of another agent', async () => {
  const n1 = await start('n1', '--lease-ms', '1000');
  const n2 = await start('n2', '--lease-ms', '1000', '--join', await addressOf(n1));
  exec('n2', 8);
  await expect.poll(() => has('runs-n2'), SOON).toBe(true);
  n2.kill('SIGTERM');
  n1.kill('SIGTERM');
  await n2.ended();
  expect(has('clean-n2')).toBe(true);
}, 60_000);

it('cordon moves a client, says whether the quorum needs the machine, and lasts', async () => {
  const state = ['--state-dir', join(dir, 'state')];
  const n1 = await start('n1', ...state);
  exec('n1');
  await expect.poll(() => has('runs-n1'), SOON).toBe(true);
  const kept = await run('cordon', '--socket', socket('n1'), '--reason', 'new disk', '--strict');
  expect(kept.code).toBe(3);
  expect(kept.stdout).toMatch(/can take over: db\ndo not switch this machine off: the quorum/);

  await start('n2', '--join', await addressOf(n1));
  exec('n2');
  await expect.poll(() => has('runs-n2'), SOON).toBe(true);
  expect(has('clean-n1')).toBe(true);
  const last = await run('cordon', '--socket', socket('n2'));
  expect(last.code).toBe(3);
  expect(last.stdout).toMatch(/^cordoned; /);
  expect(last.stdout).toContain('off: no node that stays has taken db');

  await endAll();
  await start('n1', ...state);
  const status = async () => (await run('status', '--socket', socket('n1'))).stdout;
  expect(await status()).toMatch(/n1 has been cordoned for \d+ s: new disk/);
  const other = await run('uncordon', '--socket', socket('n1'), '--reason', 'reboot');
  expect([other.code, other.stdout]).toEqual([0, 'still cordoned, for another reason: new disk\n']);
  expect((await run('uncordon', '--socket', socket('n1'))).stdout).toBe('uncordoned\n');
  expect(await status()).not.toContain('cordon');
});
