import { chownSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { AgentClient } from '../../cli/client/agent-client.ts';
import { COMMANDS } from '../../cli/commands.ts';
import { AgentLeases } from '../../cli/exec/via-agent/agent-leases.ts';
import { listenAt } from '../../src/admin/sockets/sockets.ts';

const name = `owned-${process.pid}`;
const USER = 4_711;
const find = async (flags = {}) =>
  (await AgentClient.find({ name, needsTrust: true, ...flags }, 20)).at;

beforeEach(({ skip }) => {
  skip(process.geteuid?.() !== 0, 'needs root');
  vi.stubEnv('SUDO_UID', undefined);
});

/** Its folder is one in which commands search. */
async function agentOf(uid, suffix = '') {
  const path = join(mkdtempSync('/tmp/bellwether-'), `${name}.sock${suffix}`);
  const server = createServer((_, response) => response.end('{"stopMs":1,"leaseMs":1000}'));
  onTestFinished(() => {
    server.close();
    rmSync(dirname(path), { recursive: true });
  });
  await listenAt(server, path);
  chownSync(path, uid, uid);
  return path;
}

it("root takes neither a lease nor a yes from an ordinary user's agent", async () => {
  const path = await agentOf(USER);
  const run = async (command, flag) =>
    (await COMMANDS[command][1]()).parseAsync([flag, '--name', name], { from: 'user' });
  const tries = [
    AgentLeases.find({ name }, () => {}),
    run('cordon', '--strict'),
    run('status', '--strict'),
    run('leader', '--here'),
  ];
  const refusal = new RegExp(`belongs to the user .*${USER}.* --socket ${path}`);
  await Promise.all(tries.map((one) => expect(one).rejects.toThrow(refusal)));
});

it('root may look at that agent, name its socket, or be that user under sudo', async () => {
  const socket = await agentOf(USER);
  expect(await find({ needsTrust: false })).toBe(socket);
  expect(await find({ socket })).toBe(socket);
  vi.stubEnv('SUDO_UID', String(USER));
  expect(await find()).toBe(socket);
});

it.each([0, 120])('root chooses the agent of the account %d beside it', async (uid) => {
  await agentOf(USER);
  const own = await agentOf(uid);
  expect(await find()).toBe(own);
});

it('the owner of the directory counts, and so does that of a sibling', async () => {
  chownSync(dirname(await agentOf(0)), USER, USER);
  await expect(find()).rejects.toThrow('does not rely');
  const socket = (await agentOf(USER, '~7956')).replace('~7956', '');
  expect(await find({ socket })).toBe(socket);
});

it('a waiting exec notices that the socket has changed hands', async () => {
  const path = await agentOf(0);
  const leases = await AgentLeases.find({ name }, () => {});
  chownSync(path, USER, USER);
  await expect(leases.acquire('mail', AbortSignal.timeout(5_000))).rejects.toThrow('does not rely');
});
