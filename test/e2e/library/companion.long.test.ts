import { spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Started, endAll } from '../../support/processes.ts';

const FIXTURE = fileURLToPath(new URL('../fixtures/companion.mjs', import.meta.url));
const PATIENT = { timeout: 20_000 };
const SIGNALS = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGABRT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'];

let dir, socket, received;
beforeEach(async ({ skip }) => {
  skip(process.platform !== 'linux', 'needs /proc');
  dir = fs.mkdtempSync(join(tmpdir(), 'companion '));
  received = [];
  socket = createSocket('udp4').on('message', (bytes) => received.push(String(bytes).trim()));
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  return () => {
    socket.close();
    fs.rmSync(dir, { recursive: true });
  };
});
afterEach(endAll);

const start = (shell, node = process.execPath, through = []) =>
  new Started([shell, node, String(socket.address().port)], through, FIXTURE);
const proc = (pid, file) => fs.readFileSync(`/proc/${pid}/${file}`, 'utf8');
const companionOf = ({ child: { pid } }) => Number(proc(pid, `task/${pid}/children`));
const privateKb = (pid) => Number(/^Anonymous: +(\d+)/m.exec(proc(pid, 'smaps_rollup'))[1]);

async function update(service, times) {
  const since = service.lines.length;
  service.say(String(times));
  await service.line('kept', {}, since);
}

/** Waits until the shell has read all its input. */
const reading = (pid) =>
  expect
    .poll(() => fs.existsSync(`/proc/${pid}/fd/3`) && proc(pid, 'status'), PATIENT)
    .toMatch(/^State:\tS/m);

/** A Node.js that runs a line of shell first. */
function nodeAfter(line) {
  const file = join(dir, 'node');
  fs.writeFileSync(file, `#!/bin/sh\n${line}\nexec '${process.execPath}' "$@"`, { mode: 0o755 });
  return file;
}

async function expectRelease(service, text) {
  expect(received).toEqual([]);
  service.kill('SIGKILL');
  await expect.poll(() => received, PATIENT).toContain(text);
  expect(service.lines.filter(({ event }) => event !== 'kept')).toEqual([]);
}

it.for(['dash', 'bash', 'busybox'])(
  'with %s as sh, it stays small, survives signals, shows no datagram, and sends the last one',
  async (name, { skip }) => {
    const program = [`/bin/${name}`, `/usr/bin/${name}`].find(fs.existsSync);
    skip(program === undefined, `needs ${name}`);
    fs.symlinkSync(program, join(dir, 'sh'));
    const service = start(join(dir, 'sh'));
    await update(service, 20);
    const pid = companionOf(service);
    await reading(pid);
    const firstKb = privateKb(pid);
    expect(firstKb).toBeLessThan(1_000);
    for (const signal of SIGNALS) process.kill(pid, signal);
    await update(service, 400);
    await reading(pid);
    await update(service, 1);
    expect(privateKb(pid)).toBeLessThan(firstKb + 40); // it has read 200 kB
    expect(proc(pid, 'cmdline')).not.toContain(btoa('update'));
    await expectRelease(service, 'update 421');
  },
);

it('without a shell, Node.js waits and survives signals', async () => {
  const service = start(join(dir, 'sh'));
  await update(service, 2);
  const pid = companionOf(service);
  await expect.poll(() => proc(pid, 'cmdline'), PATIENT).toMatch(/^bellwether:/);
  for (const signal of SIGNALS) process.kill(pid, signal);
  await expectRelease(service, 'update 2');
});

it('needs no file system that can be written', async ({ skip }) => {
  skip(spawnSync('unshare', ['-m', 'true']).status !== 0, 'needs root');
  fs.symlinkSync('/bin/bash', join(dir, 'sh'));
  const script = 'for at in / /tmp /var/tmp; do mount -o remount,bind,ro $at; done 2>&-; exec "$@"';
  const readOnly = ['unshare', '-m', 'sh', '-c', script, 'sh'];
  const service = start(join(dir, 'sh'), process.execPath, readOnly);
  await update(service, 1);
  const pid = companionOf(service);
  await reading(pid);
  expect(() => fs.writeFileSync(`/proc/${pid}/root${dir}/file`, '')).toThrow('EROFS');
  await expectRelease(service, 'update 1');
});

it.for(['removed', 'replaced'])('still releases after Node.js was %s', async (what) => {
  const node = join(dir, 'node');
  fs.symlinkSync(process.execPath, node);
  const service = start('/bin/sh', node);
  await update(service, 1);
  await reading(companionOf(service));
  fs.rmSync(node);
  if (what === 'replaced') fs.symlinkSync('/bin/false', node);
  await expectRelease(service, 'update 1');
});

it('still releases if a signal ends Node.js before it has set its handlers', async () => {
  const node = nodeAfter('[ "$1" = -e ] && mkdir "$0.killed" && kill -KILL $$');
  const service = start('/bin/sh', node);
  await update(service, 1);
  await reading(companionOf(service));
  await expectRelease(service, 'update 1');
  expect(fs.existsSync(`${node}.killed`)).toBe(true);
});

it('releases a process that nobody reaps', async () => {
  const careless = ['sh', '-c', 'exec 4<&0; "$@" <&4 & exec sleep 60', 'sh'];
  const parent = start('/bin/sh', process.execPath, careless);
  await update(parent, 1);
  const pid = companionOf(parent);
  await reading(companionOf({ child: { pid } }));
  process.kill(pid, 'SIGKILL');
  await expect.poll(() => received, PATIENT).toContain('update 1');
  expect(proc(pid, 'status')).toMatch(/^State:\tZ/m);
});

it('sends nothing while the process runs, even if the pipe is closed', async () => {
  const service = start('/bin/sh');
  await update(service, 1);
  const pid = companionOf(service);
  service.say('close');
  await expect.poll(() => proc(pid, 'comm'), PATIENT).toMatch(/^bellwether:/);
  await expectRelease(service, 'update 1');
});

it('starts a Node.js that finds its libraries through LD_LIBRARY_PATH', async () => {
  const node = nodeAfter('[ "$LD_LIBRARY_PATH" = /opt/lib ] && [ -z "$SECRET" ] || exit 127');
  const service = start('/bin/sh', node, ['env', 'LD_LIBRARY_PATH=/opt/lib', 'SECRET=1']);
  await update(service, 1);
  await expectRelease(service, 'update 1');
});

it('names the cause if the process has no file descriptors left', async () => {
  const limited = ['sh', '-c', 'ulimit -n 64; NO_FILES=1 exec "$@"', 'sh'];
  const { problem } = await start('/bin/sh', process.execPath, limited).line('no-companion');
  expect(problem).toContain('EMFILE');
});

it('warns at once if Node.js cannot be started', async () => {
  const { problem } = await start('/bin/sh', join(dir, 'node')).line('no-companion');
  expect(problem).toBe('it ended with code 127');
});
