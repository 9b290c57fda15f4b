import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { AgentClient } from '../../cli/client/agent-client.ts';
import { choose } from '../../cli/client/choose-agent.ts';
import { NoAgentError, adviceFor } from '../../cli/client/no-agent.ts';
import { COMMANDS } from '../../cli/commands.ts';
import { askAgentAt, isObject } from '../../src/admin/ask-agent.ts';
import { defaultSocket, listenAt } from '../../src/admin/sockets/sockets.ts';
import { WAIT_MS } from '../support/wait.ts';

it('an agent that ends while it is asked is reported without advice on flags that nobody gave', async () => {
  const name = `ending-${process.pid}`;
  const server = createServer();
  await listenAt(server, defaultSocket(name, 'default'));
  const agent = await AgentClient.find({ name });
  await new Promise((closed) => server.close(closed));
  await expect(agent.view('/leader', () => true)).rejects.toThrow(
    `the agent ${name} has just ended`,
  );
});

it.each(['name', 'socket', 'http'] as const)(
  'an agent that is still starting is waited for, but not for ever: --%s',
  async (flag) => {
    const name = `starting-${process.pid}`;
    const socket = defaultSocket(name, 'default');
    const server = createServer((_, response) => response.end('{"ok":true,"result":1}'));
    onTestFinished(() => void server.close());
    await new Promise<void>((listens) => server.listen(0, '127.0.0.1', listens));
    const { port } = server.address() as AddressInfo;
    await new Promise((closed) => server.close(closed));
    const flags = { [flag]: { name, socket, http: `127.0.0.1:${port}` }[flag] };

    const never = AgentClient.find(flags, 60).then((agent) => agent.view('/health', isObject));
    await expect(never).rejects.toThrow(/no agent/);

    // The fraction is that of `voters --wait 1.005`.
    const answer = AgentClient.find(flags).then((agent) => agent.command('voters', 1.005 * 1_000));
    await sleep(100);
    if (flag === 'http') server.listen(port, '127.0.0.1');
    else await listenAt(server, socket);
    expect(await answer).toEqual({ ok: true, result: 1 });
  },
);

it('an agent that lacks a command or a view is called older, with advice', async () => {
  const socket = defaultSocket(`older-${process.pid}`, 'default');
  const server = createServer(({ method }, response) => {
    const [status, message] =
      method === 'POST' ? [409, 'no such command; there are: leave'] : [404, 'there are /health'];
    response.writeHead(status).end(JSON.stringify({ ok: false, message }));
  });
  onTestFinished(() => void server.close());
  await listenAt(server, socket);
  const agent = await AgentClient.find({ socket });
  const older = /is older than .* upgrade and restart/;
  expect((await agent.command('forget mail')).message).toMatch(older);
  await expect(agent.view('/status?limit=1', isObject)).rejects.toThrow(older);
  await expect(agent.view('/health?a', isObject)).rejects.toThrow('says: there are');
});

it('a try to listen leaves no listener behind, whether it fails or not', async () => {
  const server = createServer();
  onTestFinished(() => void server.close());
  const listeners = () => ['error', 'listening'].map((event) => server.listenerCount(event));
  const before = listeners();
  const path = defaultSocket(`again-${process.pid}`, 'default');
  await expect(listenAt(server, `${path}.gone/a.sock`)).rejects.toThrow('cannot serve the socket');
  expect(listeners()).toEqual(before);
  await listenAt(server, path);
  expect(listeners()).toEqual(before);
});

it.each(['', 'null', '<html>'])('the body %j is no answer of an agent', async (body) => {
  const path = defaultSocket(`foreign-${process.pid}`, 'default');
  const server = createServer((_, response) => response.end(body));
  onTestFinished(() => void server.close());
  await listenAt(server, path);
  const answer = await askAgentAt(path)('PUT', '/v1/leases/1', AbortSignal.timeout(WAIT_MS));
  expect(answer).toEqual({ status: 0, body: {}, failure: 'foreign' });
});

it.each([0, 1_000])('user %i is told to try sudo only if that can help', (user) => {
  const spy = vi.spyOn(process, 'geteuid').mockReturnValue(user);
  onTestFinished(() => spy.mockRestore());
  expect(() => choose([], undefined, false)).toThrow(NoAgentError);
  expect(new NoAgentError().message.includes('sudo')).toBe(user !== 0);
});

it.each([
  ['status', '--join HOST --key-file FILE'],
  ['history', '--join HOST --key-file FILE'],
  ['schedule', '--join HOST --key-file FILE'],
  ['saved', '--join HOST --key-file FILE'],
  ['lock', 'start an agent'],
  ['exec', 'start an agent'],
  ['cordon', 'stop that `exec`'],
  ['voters', '--role observer --bind :0'],
  ['health', 'add --http'],
  ['dismiss', 'serveAdmin'],
])(
  'without an agent, `%s` advises "%s" and nothing for other commands',
  { tags: 'slow' },
  async (name, way) => {
    const advice = adviceFor((await COMMANDS[name]![1]()).name(name));
    const ways =
      /--join HOST --key-file FILE|start an agent|stop that `exec`|--role observer --bind :0|add --http/g;
    expect(advice).toContain('serveAdmin');
    expect(advice.match(ways) ?? ['serveAdmin']).toEqual([way]);
  },
);
