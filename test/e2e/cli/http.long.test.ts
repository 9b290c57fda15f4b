import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { type Server, createServer, request } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { hostname, networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { scraped } from '../../support/scrape.ts';
import { Started, addressOf, agent, endAll, run, socketOf } from '../../support/processes.ts';
import { tolerate } from '../../support/promises.ts';
import { ROOT } from '../../support/source.ts';

afterEach(endAll);

const httpOf = async (started: Started): Promise<string> =>
  String((await started.line('http'))['address']);
const only = (name: string, ...args: string[]): Started =>
  agent(name, '--voters', name, '--http', '127.0.0.1:0', ...args);

interface Reply {
  readonly status: number;
  readonly body: Record<string, unknown>;
}

/**
 * Sends a request. It uses `node:http`, because `fetch` does not allow a `host` header.
 *
 * @param at `HOST:PORT`, or the path of a Unix socket.
 */
function ask(
  at: string,
  path: string,
  { body, headers = {} }: { body?: string; headers?: Record<string, string> } = {},
): Promise<Reply> {
  const [url, where] = at.startsWith('/')
    ? [`http://agent${path}`, { socketPath: at }]
    : [`http://${at}${path}`, {}];
  return new Promise((resolve, reject) => {
    const asked = request(
      url,
      { ...where, method: body === undefined ? 'GET' : 'POST', headers },
      (response) => {
        let text = '';
        response.on('data', (part: Buffer) => (text += part.toString()));
        response.on('end', () =>
          resolve({
            status: response.statusCode!,
            body: JSON.parse(text) as Record<string, unknown>,
          }),
        );
      },
    );
    asked.on('error', reject);
    asked.end(body);
  });
}

describe('the HTTP port of an agent', () => {
  it('shows members, leaders, explanations, health and metrics, and accepts no commands', async () => {
    const n1 = only('n1');
    const http = await httpOf(n1);
    await n1.line('elected');
    expect((await ask(http, '/members')).body).toMatchObject([{ name: 'n1', state: 'alive' }]);
    expect((await ask(http, '/leader?election=leader')).body).toMatchObject({
      election: 'leader',
      known: true,
      name: 'n1',
    });
    expect((await ask(http, '/explain?about=leader')).body).toContainEqual(
      expect.stringContaining("n1 leads 'leader' in term"),
    );
    expect(await ask(http, '/health')).toMatchObject({ status: 200, body: { ready: true } });
    const metrics = await fetch(`http://${http}/metrics`);
    expect(metrics.headers.get('content-type')).toMatch('text/plain; version=0.0.4');
    expect(scraped(await metrics.text())).toMatchObject({
      bellwether_ready: 1,
      'bellwether_is_leader{election="leader",node="n1"}': 1,
    });
    expect(await ask(http, '/nothing')).toMatchObject({ status: 404 });
    expect(await ask(http, '//')).toMatchObject({ status: 400 });
    expect(
      await ask(http, '/command', {
        body: '{"command":"leave"}',
        headers: { 'content-type': 'application/json' },
      }),
    ).toMatchObject({ status: 403 });
    expect(await ask(http, '/health')).toMatchObject({ body: { live: true } });
  });

  it('makes the node follow only a limited number of names that requests ask for', async () => {
    const n1 = only('n1');
    const http = await httpOf(n1);
    await n1.line('elected');
    const leaderOf = async (name: string): Promise<Reply['body']> =>
      (await ask(http, `/leader?election=${name}`)).body;
    for (let i = 0; i < 64; i += 1)
      expect(await leaderOf(`name-${i}`)).not.toHaveProperty('followed');
    expect(await leaderOf('one-more')).toMatchObject({ known: false, followed: false });
    expect(await leaderOf('name-7')).not.toHaveProperty('followed');
    expect(await leaderOf('leader')).toMatchObject({ known: true });
    expect(await ask(http, `/leader?election=${'x'.repeat(65)}`)).toMatchObject({ status: 400 });
  });

  it('refuses the requests of a web page whose host name was made to point to this machine', async () => {
    const http = await httpOf(agent('n1', '--http', '0.0.0.0:0'));
    const port = http.split(':')[1]!;
    const addresses = Object.values(networkInterfaces()).flatMap((all) =>
      all!.filter(({ family }) => family === 'IPv4').map(({ address }) => address),
    );
    for (const address of addresses) {
      const status = async (host: string): Promise<number> =>
        (await ask(`${address}:${port}`, '/members', { headers: { host } })).status;
      for (const host of [
        'evil.example',
        `evil.example:${port}`,
        'localhost.evil.example',
        '127.0.0.1.evil.example',
      ])
        expect(await status(host), host).toBe(403);
      for (const host of ['localhost', `127.0.0.1:${port}`, `[::1]:${port}`, 'n1', hostname()])
        expect(await status(host), host).toBe(200);
    }
  });

  it('answers health checks of other hosts, whatever name they use for this host', async (context) => {
    needsHosts(context);
    const lan = new Lan();
    try {
      const [n1, prober] = [lan.host('n1', 1), lan.host('prober', 2)];
      const started = n1.agent('--voters', 'n1', '--http', '0.0.0.0:7947');
      await started.line('elected');
      const probe = `fetch('http://n1.example:7947/health').then(({ status }) => console.log(status))`;
      prober.writeHostsFile([`${n1.address} n1.example`]);
      expect(prober.run(`'${process.execPath}' -e "${probe}"`)).toBe('200\n');
      await endAll();
    } finally {
      lan.remove();
    }
  });

  it.each([
    ['send nothing', ''],
    ['stop within their headers', 'GET /health HTTP/1.1\r\nHost: localh'],
  ])('answers a health check while 100 connections %s', async (_, half) => {
    const http = await httpOf(only('n1'));
    const [host, port] = http.split(':');
    let open = 0;
    for (let i = 0; i < 100; i += 1) {
      await new Promise<void>((resolve) => {
        const socket = connect(Number(port), host, () => socket.write(half, () => resolve()));
        open += 1;
        socket
          .resume()
          .on('error', tolerate('ECONNRESET', 'EPIPE'))
          .on('close', () => (open -= 1));
      });
    }
    expect(await ask(http, '/health')).toMatchObject({ body: { live: true } });
    await expect.poll(() => open).toBeLessThanOrEqual(64);
    // Each connection ends after its timeout.
    await expect.poll(() => open, { timeout: 10_000 }).toBe(0);
  });

  it('answers one request per connection, because thousands at once would cost a leader its lease', async () => {
    const [host, port] = (await httpOf(only('n1'))).split(':');
    let text = '';
    const socket = connect(Number(port), host).on('data', (part) => (text += part.toString()));
    socket.write('GET /metrics HTTP/1.1\r\nHost: n1\r\n\r\n'.repeat(100));
    const answers = (status: string): number => text.split(`HTTP/1.1 ${status}`).length - 1;
    await expect.poll(() => answers(''), { timeout: 10_000 }).toBe(100);
    socket.destroy();
    expect(answers('200')).toBe(1);
  });

  it('answers `members` and `leader`, which report it if no agent answers', async () => {
    const n1 = only('n1', '--tag', 'zone=a');
    const http = await httpOf(n1);
    await n1.line('elected');
    const members = await run('members', '--http', http);
    expect(members).toMatchObject({ code: 0 });
    expect(members.stdout).toMatch(
      /^NAME +STATE +ADDRESS +TAGS\nn1 +alive +127\.0\.0\.1:\d+ +zone=a\n$/,
    );
    expect(JSON.parse((await run('members', '--http', http, '--json')).stdout)).toMatchObject({
      name: 'n1',
      state: 'alive',
      tags: { zone: 'a' },
    });
    expect(await run('leader', '--http', http)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^n1 leads 'leader' in term \d+ at /) as string,
    });
    const nobody = await run('leader', 'other', '--http', http, '--json');
    expect(nobody.code).toBe(1);
    expect(JSON.parse(nobody.stdout)).toMatchObject({
      election: 'other',
      known: false,
      name: null,
    });
    n1.kill('SIGKILL');
    await n1.ended();
    expect(await run('leader', '--http', http)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('no agent answers') as string,
    });
  });
});

describe('the Unix socket of an agent', () => {
  it('accepts the same commands as standard input, and shows the same as the HTTP port', async () => {
    const n1 = agent('n1', '--voters', 'n1');
    const socket = await socketOf(n1);
    await n1.line('elected');
    const command = (line: string): Promise<Reply> =>
      ask(socket, '/command', { body: JSON.stringify({ command: line }) });
    expect((await ask(socket, '/members')).body).toMatchObject([{ name: 'n1' }]);
    expect(await command('tag zone=a')).toMatchObject({
      status: 200,
      body: { command: 'tag', ok: true, result: { zone: 'a' } },
    });
    expect(await command('handover leader n9')).toMatchObject({
      status: 409,
      body: { ok: false, code: 'ERR_HANDOVER' },
    });
    expect(await ask(socket, '/command')).toMatchObject({ status: 405 });
    expect(await ask(socket, '/command', { body: 'x'.repeat(33_000) })).toMatchObject({
      status: 413,
    });
    expect(await ask(socket, '/command', { body: '[' })).toMatchObject({ status: 400 });
    expect(await run('resign', '--socket', socket)).toEqual({
      code: 0,
      stdout: 'resigned\n',
      stderr: '',
    });
    expect(await run('leave', '--socket', socket)).toEqual({
      code: 0,
      stdout: 'left\n',
      stderr: '',
    });
    expect(n1.exit ?? (await n1.ended())).toMatchObject({ code: 0 });
    expect(existsSync(socket)).toBe(false);
  });

  it('is accessible only to its user, and replaces the socket of a killed agent but no other file', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'socket-'));
    const socket = join(dir, 'a.sock');
    const first = agent('n1', '--socket', socket);
    await first.line('socket');
    expect(statSync(socket).mode & 0o777).toBe(0o600);
    expect(await agent('n2', '--socket', socket).ended()).toMatchObject({ code: 1 });
    first.kill('SIGKILL');
    await first.ended();
    expect(existsSync(socket)).toBe(true);
    await agent('n3', '--socket', socket).line('socket');
    expect((await run('members', '--socket', socket)).stdout).toContain('n3');
    const file = join(dir, 'file');
    writeFileSync(file, 'kept');
    expect(await agent('n4', '--socket', file).ended()).toMatchObject({ code: 1 });
    expect(readFileSync(file, 'utf8')).toBe('kept');
    rmSync(dir, { recursive: true });
  });

  it('is refused if its path is too long, together with other wrong options', async () => {
    const refused = await run('agent', '--socket', `/tmp/${'x'.repeat(120)}`, '--bind', 'nonsense');
    expect(refused).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(
        '--socket: the path of a Unix socket may have 103 bytes',
      ) as string,
    });
    expect(refused.stderr).toContain('--bind');
  });
});

/** Two user ids that nothing else on this machine uses. */
const [ALICE, BOB] = ['54321', '54322'];
/** A copy of the package, since these users may be unable to read the checkout. */
const PUBLIC = join(tmpdir(), `bw-scratch-public-${process.pid}`);
const PUBLIC_MAIN = join(PUBLIC, 'dist/cli/main.js');
const as = (
  user: string,
  ...args: string[]
): ReturnType<typeof spawnSync> & { stdout: string; stderr: string } =>
  spawnSync(
    'setpriv',
    [
      `--reuid=${user}`,
      `--regid=${user}`,
      '--clear-groups',
      process.execPath,
      PUBLIC_MAIN,
      ...args,
    ],
    { encoding: 'utf8', cwd: '/' },
  );

describe('an agent without --socket', () => {
  beforeAll(() => {
    for (const path of ['package.json', 'dist'])
      cpSync(join(ROOT, path), join(PUBLIC, path), { recursive: true });
    spawnSync('chmod', ['-R', 'a+rX', PUBLIC]);
    return () => rmSync(PUBLIC, { recursive: true });
  });
  beforeEach(({ skip }) => {
    if (process.getuid?.() !== 0 || as(ALICE, '--version').status !== 0)
      skip('needs root, setpriv, and a Node.js that other users may run');
  });
  afterEach(async () => {
    await endAll(); // a running agent would create its directory again
    rmSync(`/tmp/bellwether-${ALICE}`, { recursive: true, force: true });
  });
  const start = (name: string, ...args: string[]): Started =>
    new Started(
      [
        'agent',
        '--json',
        '--name',
        name,
        '--bind',
        '127.0.0.1:0',
        '--preset',
        'loopback',
        '--voters',
        name,
        ...args,
      ],
      ['setpriv', `--reuid=${ALICE}`, `--regid=${ALICE}`, '--clear-groups'],
      PUBLIC_MAIN,
    );

  it('is found by its user and by root, and other users are told what to do', async () => {
    await start('only-here').line('elected');
    expect(as(ALICE, 'leader')).toMatchObject({
      status: 0,
      stdout: expect.stringContaining('only-here leads') as string,
    });
    expect(await run('members', '--name', 'only-here')).toMatchObject({ code: 0 });
    expect(as(BOB, 'leave')).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('try it with sudo') as string,
    });
    expect(as(BOB, 'leave', '--socket', `/tmp/bellwether-${ALICE}/only-here.sock`)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('answers only to the user that runs the agent') as string,
    });
    expect(as(ALICE, 'leave')).toMatchObject({ status: 0, stdout: 'left\n' });
  });

  it('is selected by its name, or by name and cluster if two agents have the same name', async () => {
    await Promise.all(
      [start('a'), start('b'), start('b', '--cluster', 'test')].map((one) => one.line('socket')),
    );
    const which = as(ALICE, 'members');
    expect(which).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('3 agents run here') as string,
    });
    expect(which.stderr).toContain('--name b@test');
    expect(as(ALICE, 'members', '--name', 'a').stdout).toMatch(/^a /m);
    expect(as(ALICE, 'members', '--name', 'b').status).toBe(2);
    expect(as(ALICE, 'members', '--name', 'b@test').status).toBe(0);
    expect(as(ALICE, 'members', '--name', 'nobody').stderr).toContain('there are: ');
  });

  it('runs without a socket if another user has created its directory', async () => {
    mkdirSync(`/tmp/bellwether-${ALICE}`);
    const one = start('a');
    expect(await one.line('warning', { code: 'no-socket' })).toMatchObject({
      details: {
        message: expect.stringMatching(/another user may write to.* --socket$/) as string,
      },
    });
    await one.line('elected');
  });
});

/**
 * Starts a web server that answers every request with `text`, on the first of `ports` that is free.
 */
async function saying(
  text: string,
  ports: readonly number[] = [0],
): Promise<{ server: Server; http: string }> {
  const server = createServer((_, response) => response.end(text));
  for (const port of ports) {
    const isOpen = await new Promise<boolean>((resolve) => {
      const onError = (): void => resolve(false);
      server
        .once('error', onError)
        .listen(port, '127.0.0.1', () => (server.off('error', onError), resolve(true)));
    });
    if (isOpen) return { server, http: `127.0.0.1:${(server.address() as AddressInfo).port}` };
  }
  throw new Error(`none of the ports ${ports.join(', ')} is free`);
}

describe('`members`, `leader` and `voters`', () => {
  it('accept every port, and escape control characters that members have written', async () => {
    const tags = { color: '\u001b[31mred\u009b0m', forged: 'a\nn9  alive', turned: '\u202ex' };
    const members = JSON.stringify([
      { name: 'n1', state: 'alive', address: '127.0.0.1:7946', incarnation: 1, tags },
    ]);
    const { server, http } = await saying(members, [6_000, 6_665, 6_666, 6_667, 6_668, 6_669]);
    const { code, stdout } = await run('members', '--http', http);
    server.close();
    expect(code).toBe(0);
    expect(stdout.split('\n')).toEqual([
      expect.stringMatching(/^NAME +STATE +ADDRESS +TAGS$/),
      'n1    alive  127.0.0.1:7946  color=\\u001b[31mred\\u009b0m forged=a\\nn9  alive turned=\\u202ex',
      '',
    ]);
  });

  it('tell who leads an election that the agent did not follow before', async () => {
    const n1 = agent('n1', '--voters', 'n1', '--election', 'nightly');
    const n2 = agent('n2', '--voters', 'n1', '--no-election', '--join', await addressOf(n1));
    await Promise.all([n1.line('elected'), n2.line('member', { member: 'n1', state: 'alive' })]);
    expect(await run('leader', 'nightly', '--socket', await socketOf(n2))).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^n1 leads 'nightly'/) as string,
    });
  });

  it('print the errors of the agent, and report it if something else answers', async () => {
    const http = await httpOf(only('n1', '--election', 'a', '--election', 'b'));
    const which = await run('leader', '--http', http);
    expect(which).toMatchObject({
      code: 2,
      stderr: `bellwether: the agent at http://${http} says: say which election: a, b\n`,
    });
    const bad = await run('leader', 'bad name', '--http', http);
    expect(bad.code).toBe(2);
    expect(bad.stderr).toMatch(/^bellwether: the agent at .* says: .*\n$/);
    for (const text of ['<html>', '{}', '[{}]', 'null']) {
      const other = await saying(text);
      expect(await run('members', '--http', other.http)).toMatchObject({
        code: 2,
        stderr: `bellwether: the program that answers at http://${other.http} is not an agent of Bellwether\n`,
      });
      other.server.close();
    }
    expect(await run('members', '--http', 'no port:x')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('HOST:PORT') as string,
    });
    expect(await run('leave', '--http', http)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('only by an agent on the same machine') as string,
    });
    for (const wait of ['abc', '99999999999'])
      expect(await run('voters', '--wait', wait, 'add', 'n4')).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('--wait') as string,
      });
  });
});

describe('`health`', () => {
  it('fails with a reason until the node is ready', async () => {
    const n1 = agent('n1', '--voters', 'n1,n2,n3');
    const health = async (): ReturnType<typeof run> =>
      run('health', '--socket', await socketOf(n1));
    expect(await health()).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^not ready\n.+/) as string,
    });
    const n2 = agent('n2', '--voters', 'n1,n2,n3', '--join', await addressOf(n1));
    await Promise.any([n1.line('elected'), n2.line('elected')]);
    const ready = expect.stringMatching(/^ready\n[^\n]*n3[^\n]*\n$/); // n3 has not started
    await expect.poll(health).toEqual({ code: 0, stdout: ready, stderr: '' });
  });
});

describe('two nodes and a witness', () => {
  it('have a leader again after either node is killed', async () => {
    const voters = ['--voters', 'a,b,w'];
    const w = agent('w', ...voters, '--role', 'witness');
    const seed = await addressOf(w);
    const start = (name: string): Started => agent(name, ...voters, '--join', seed);
    let [first, second] = [start('a'), start('b')];
    for (let round = 0; round < 2; round += 1) {
      const leader = await Promise.any(
        [first, second].map(async (one) => (await one.line('elected'), one)),
      );
      const other = leader === first ? second : first;
      const name = leader.lines[0]!.node;
      const since = other.lines.length;
      leader.kill('SIGKILL');
      await other.line('elected', {}, since);
      if (round === 1) break;
      // The killed node starts again, and then the other one is killed.
      const back = start(name);
      await back.line('leader', { leader: other.lines[0]!.node });
      [first, second] = [other, back];
    }
    expect(w.lines.filter(({ event }) => event === 'elected')).toEqual([]);
  });
});
