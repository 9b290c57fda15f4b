import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { serveAdmin } from '../../../src/admin/index.ts';
import { STREAMS_MAX } from '../../../src/admin/script-api.ts';
import { createNode } from '../../../src/index.ts';
import { expectDescribed, expectDescribedLine } from '../../support/openapi.ts';
import { MAIN, Started, endAll, run, socketOf } from '../../support/processes.ts';
import { ROOMY, roomyAgent } from '../../support/roomy.ts';

const SLOW = { tags: 'slow' };
let directory, socket;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'bw-'));
  socket = join(directory, 's');
});
afterEach(async () => {
  await endAll();
  rmSync(directory, { recursive: true });
});

const ask = (command, ...words) => run(command, '--socket', socket, ...words);
const follow = (...words) => new Started([...words, '--json', '--socket', socket]);
const http = (method, path, body, socketPath = socket) =>
  new Promise((answered, failed) => {
    request({ socketPath, method, path, agent: false }, answered)
      .on('error', failed)
      .end(JSON.stringify(body));
  });

function followText(...words) {
  const child = spawn(process.execPath, [MAIN, ...words, '--socket', socket]);
  const command = { child, stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'])
    child[name].setEncoding('utf8').on('data', (text) => (command[name] += text));
  child.on('close', (code) => (command.code = code));
  onTestFinished(() => void child.kill());
  return command;
}

it('broadcast says if its node has not found the cluster', SLOW, async () => {
  const options = { ...ROOMY, name: 'n1', bind: '127.0.0.1:0', voters: ['n1', 'n2', 'n3'] };
  const node = await createNode(options);
  onTestFinished(() => node.close());
  await serveAdmin(node, { socket });
  expect(await ask('broadcast', 't', 'hello')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('missed: n2, n3\nthis node has not found its cluster'),
  });
});

describe('beside a service', () => {
  let node, endpoints;
  beforeEach(async () => {
    node = await createNode({ ...ROOMY, name: 'n1', bind: '127.0.0.1:0', tags: { role: 'till' } });
    endpoints = await serveAdmin(node, { socket, http: '127.0.0.1:0' });
  });
  afterEach(() => node.close());
  const isHeard = async (topic, text = 'hello') =>
    (await node.broadcast(topic, text)).heard.length > 0;

  it('a topic and a text stay text', async () => {
    const subscriber = follow('subscribe', '007');
    await expect.poll(() => isHeard('007')).toBe(true);
    const text = ` "thé"\n$(id) \\n\u2028${'\u0001'.repeat(800)}\r`;
    expect(await ask('broadcast', '007', text)).toEqual({
      code: 0,
      stdout: 'heard: n1\n',
      stderr: '',
    });
    await expect.poll(() => subscriber.lines[1]).toEqual({ from: 'n1', topic: '007', text });
    expectDescribedLine('GET /v1/notices', subscriber.lines[1]);
  });

  it('subscribe prints one line for each text, and ends quietly with its pipe', SLOW, async () => {
    const subscriber = followText('subscribe', 't');
    await expect.poll(() => isHeard('t', 'a\nb\u001b[2J')).toBe(true);
    for (const text of ['', '--help-all', '--join']) await ask('broadcast', 't', '--', text);
    await expect.poll(() => subscriber.stdout).toBe('a\\nb\\u001b[2J\n\n--help-all\n--join\n');
    subscriber.child.stdout.destroy();
    await expect.poll(() => isHeard('t')).toBe(false);
    await expect.poll(() => subscriber).toMatchObject({ code: 0, stderr: '' });
  });

  it('broadcast fails only if somebody was missed', SLOW, async () => {
    expect(await ask('broadcast', 't', 'x')).toMatchObject({
      code: 0,
      stdout: 'heard: nobody\nreached, with no known listener: n1\n',
    });
    const { code, stdout } = await ask('broadcast', 't', 'x', '--to', 'n1,n2', 'n3', '--json');
    expect([code, JSON.parse(stdout)]).toEqual([
      1,
      { reached: ['n1'], heard: [], missed: ['n2', 'n3'] },
    ]);
    expectDescribed('POST /v1/notices', 200, JSON.parse(stdout));
  });

  it('a watch prints the change by which a member stops matching, and no later one', async () => {
    const watch = follow('members', '--watch', '--tag', 'role=till');
    const table = followText('members', '--watch');
    const { boot, host } = node.self;
    await expect.poll(() => watch.lines).toMatchObject([{ name: 'n1', boot, host }]);
    await expect.poll(() => table.stdout).toMatch(/^NAME .*\nn1 +alive .*role=till.*\n/);
    expectDescribedLine('GET /v1/members', watch.lines[0]);
    for (const tags of [{ role: 'printer' }, { role: 'scale' }, { role: 'till', back: '1' }]) {
      node.setTags(tags);
      await expect.poll(() => table.stdout.trim().split('\n').at(-1)).toContain(tags.role);
    }
    await expect.poll(() => watch.lines.at(-1).tags.back).toBe('1');
    expect(watch.lines.map(({ tags }) => tags.role).join()).toMatch(/^(till,)+printer(,till)+$/);
    expect(table.stdout.match(/NAME/g)).toHaveLength(1);
  });

  it('a stalled reader is disconnected, and gets whole lines and an error', SLOW, async () => {
    const subscriber = follow('subscribe', 't');
    await expect.poll(() => isHeard('t', '0')).toBe(true);
    subscriber.child.stdout.pause();
    let sent = 1;
    while (sent < 2_000 && (await isHeard('t', `${sent}`.padEnd(900, '\u0001')))) sent += 1;
    expect(sent).toBeLessThan(2_000);
    subscriber.child.stdout.resume();
    expect((await subscriber.ended()).code).toBe(1);
    expect(subscriber.stderr).toContain('1 MiB behind');
    expect(subscriber.lines.map(({ text }) => parseInt(text))).toEqual([
      ...subscriber.lines.keys(),
    ]);
  });

  it('limits the streams that are open at one time', SLOW, async () => {
    const streams = [];
    while (streams.length < STREAMS_MAX) streams.push(await http('GET', '/v1/notices?topic=t'));
    const refused = await http('GET', '/v1/members');
    expect(refused.statusCode).toBe(429);
    expectDescribed('GET /v1/members', 429, await json(refused));
    streams[0].destroy();
    await expect.poll(async () => (await http('GET', '/v1/members')).statusCode).toBe(200);
  });

  it('the routes refuse bad input, and the port refuses them', async () => {
    for (const [body, problem] of [
      [{}, /topic/],
      [{ topic: 't', text: 5 }, /text/],
      [{ topic: 't', text: 'é'.repeat(451) }, /900 bytes/],
      [{ topic: 't', to: 'n1' }, /list/],
      [{ topic: 't', too: ['n1'] }, /no field/],
    ]) {
      const answer = await http('POST', '/v1/notices', body);
      expect([answer.statusCode, (await json(answer)).message]).toEqual([
        400,
        expect.stringMatching(problem),
      ]);
    }
    for (const path of ['/v1/members', '/v1/notices?topic=t'])
      expect((await fetch(`http://${endpoints.http}${path}`)).status).toBe(403);
  });

  it('the commands refuse bad input', SLOW, async () => {
    const refusal = (problem) => ({ code: 2, stderr: expect.stringMatching(problem) });
    expect(await ask('subscribe', 'a b')).toMatchObject(refusal(/topic must/));
    expect(await ask('broadcast', 't', 'two', 'words')).toMatchObject(refusal(/too many/));
    expect(await ask('broadcast', 't', 'x', '--to', '')).toMatchObject(refusal(/names/));
    expect(await run('members', '--watch', '--http', endpoints.http)).toMatchObject(
      refusal(/Unix socket/),
    );
  });
});

it('an agent ends in spite of its streams, whose commands fail', SLOW, async () => {
  const leaseSocket = socket;
  const agent = roomyAgent('n1', '--voters', 'n1', '--lease-socket', leaseSocket);
  socket = await socketOf(agent);
  expect((await http('POST', '/v1/notices', { topic: 't' }, leaseSocket)).statusCode).toBe(403);
  expect((await http('GET', '/v1/notices?topic=t')).statusCode).toBe(200);
  const watch = follow('members', '--watch');
  await expect.poll(() => watch.lines.length).toBeGreaterThan(0);
  await ask('tags', 'a=1');
  await agent.line('member', { boot: watch.lines[0].boot, host: '127.0.0.1' });
  agent.kill('SIGTERM');
  expect([(await agent.ended()).code, (await watch.ended()).code]).toEqual([0, 1]);
});

it('says that an agent without these routes is older', SLOW, async () => {
  const body = JSON.stringify({ code: 'ERR_OPTIONS', message: 'use one of: POST /v1/leases' });
  const server = createServer((_, response) => response.writeHead(404).end(body)).listen(socket);
  onTestFinished(() => void server.close());
  for (const words of [
    ['broadcast', 't', 'x'],
    ['subscribe', 't'],
  ])
    expect(await ask(...words)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('older'),
    });
});
