import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type RequestListener, type Server, createServer } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { SocketConnections, answerInBounds } from '../../../src/admin/sockets/connections.ts';

const GET = 'GET / HTTP/1.1\r\nHost: a\r\n\r\n';

/** @returns The server, and a function that opens a connection and sends this text. */
async function serve(answer: RequestListener) {
  const folder = mkdtempSync(join(tmpdir(), 'bw-scratch-'));
  const server: Server = createServer();
  answerInBounds(server, answer);
  await once(server.listen(join(folder, 'sock')), 'listening');
  onTestFinished(() => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  const send = async (request: string) => {
    const socket = connect(join(folder, 'sock')).on('error', () => {});
    socket.write(request);
    await once(server, 'connection');
    return socket;
  };
  return { server, send };
}

it.for([
  ['a socket', 0, 128],
  ['the port', 1, 1],
] as const)(
  '%s parses few of a flood of requests, answers them and closes',
  async ([, perSocket, answers]) => {
    const { server, send } = await serve((_, response) => setImmediate(() => response.end()));
    server.maxRequestsPerSocket = perSocket;
    let parsed = 0;
    for (const event of ['request', 'dropRequest']) server.on(event, () => (parsed += 1));
    const received = await text(await send(GET.repeat(2_000)));
    expect(received.match(/200 OK/g)).toHaveLength(answers);
    expect(parsed).toBeLessThan(256);
  },
);

it('a large body arrives whole, although its reader is slow', async () => {
  const body = Array.from({ length: 50_000 }, (_, i) => i).join();
  const { send } = await serve((request, response) =>
    setTimeout(() => void text(request).then((got) => response.end(String(got === body))), 50),
  );
  const head = `POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`;
  expect(await text(await send(head + body))).toMatch(/true$/);
});

it('too many connections cost those without a whole request, and never one that waits', async () => {
  const { server, send } = await serve((request) => request.resume());
  const crowds: number[] = [];
  new SocketConnections(3, (connections) => crowds.push(connections)).watch(server);
  const ask = async (request: string) => {
    const [socket] = await Promise.all([send(request), once(server, 'request')]);
    return socket.resume();
  };
  const waiting = await ask(GET);
  const partial = await ask('POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n{');
  const silent = (await send('')).resume();
  const later = [await ask(GET), await ask(GET)];
  const last = (await send('')).resume();
  await expect
    .poll(() => [partial, silent, last].map(({ closed }) => closed))
    .toEqual([true, true, true]);
  expect([waiting, ...later].map(({ closed }) => closed)).toEqual([false, false, false]);
  expect(crowds).toEqual([3, 3, 3]);
});
