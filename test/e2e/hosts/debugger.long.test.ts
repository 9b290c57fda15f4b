import { readFileSync, readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { endAll, socketOf } from '../../support/processes.ts';

const LIBRARY = new URL('../../../dist/index.js', import.meta.url).href;
const SERVICE = `
  const { createNode } = await import('${LIBRARY}');
  await createNode({ name: 's', voters: ['s'], bind: '127.0.0.1:0', releaseOnExit: true });
  console.log(JSON.stringify({ event: 'open', listeners: process.listenerCount('SIGUSR1') }));`;

let lan;
beforeEach((context) => {
  needsHosts(context);
  lan = new Lan();
});
afterEach(async () => {
  await endAll();
  lan?.remove();
});

const childrenOf = ({ child: { pid } }) =>
  readdirSync(`/proc/${pid}/task`)
    .flatMap(
      (task) => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').match(/\d+/g) ?? [],
    )
    .map(Number);

it('SIGUSR1 opens no debugger in a process of ours, and the library leaves that signal alone', async () => {
  const host = lan.host('a', 1);
  const ports = () => host.run('ss -Hltn').match(/:\d+/g) ?? [];
  const agent = host.agent('--voters', 'a', '--no-election', '--cluster', `usr1-${process.pid}`);
  const socket = await socketOf(agent);
  const program = ['--', 'sh', '-c', `trap '' USR1; echo '{"event":"runs"}'; exec sleep 60`];
  const runners = [
    host.start('exec', '--name', 'e', '--voters', 'e', '--bind', '127.0.0.1:0', ...program),
    host.start('exec', '--agent', '--socket', socket, '--election', 'job', ...program),
    host.start('lock', '--socket', socket, 'db', ...program),
  ];
  const service = host.runNode('--input-type=module', '--eval', SERVICE);
  for (const runner of runners) await runner.line('runs');
  await service.line('open', { listeners: 0 });
  const [companion] = childrenOf(service);
  const titleOf = (pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  await expect.poll(() => titleOf(companion), { timeout: 20_000 }).toMatch(/bellwether: releases/);

  const commands = [agent, ...runners].map(({ child }) => child.pid);
  const ours = [...commands, ...runners.flatMap(childrenOf), companion];
  for (const pid of ours) process.kill(pid, 'SIGUSR1');
  await sleep(2_000);
  expect(ports()).toEqual([]);
  for (const pid of ours) expect(titleOf(pid)).not.toBe(''); // it still runs

  service.kill('SIGUSR1');
  await expect.poll(ports, { timeout: 20_000 }).toEqual([':9229']);
}, 90_000);
