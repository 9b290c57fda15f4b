import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { askAgentAt } from '../../../src/admin/ask-agent.ts';
import { Started, addressOf, agent, endAll, run, socketOf } from '../../support/processes.ts';

const SOON = { timeout: 20_000, interval: 25 };

let dir: string;
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'leases-'))));
afterEach(async () => {
  await endAll();
  rmSync(dir, { recursive: true });
});

/** A cluster of one. Its lease does not end even on a busy machine. */
async function alone(...flags: string[]) {
  const socket = join(dir, 'agent.sock');
  const started = agent('n1', '--voters', 'n1', '--preset', 'lan', '--socket', socket, ...flags);
  await socketOf(started);
  return { started, socket };
}

const askAt = (socket: string) => (method: string, path: string, body?: object) =>
  askAgentAt(socket)(method, path, AbortSignal.timeout(25_000), body);

/** `send` writes a request without a body at once, and resolves with the status. */
async function openConnection(path: string) {
  const connection = connect(path);
  await once(connection, 'connect');
  const send = async (request: string) => {
    connection.write(`${request} HTTP/1.1\r\nhost: agent\r\n\r\n`);
    const [head] = await once(connection, 'data');
    connection.destroy();
    return Number(String(head).split(' ')[1]);
  };
  return { send };
}

function noted(): string[] {
  const file = join(dir, 'out');
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
}
const note = (text: string) => `echo "${text}" >> ${dir}/out`;

describe('the sockets of an agent', () => {
  it('serves leases but no commands to its group, and neither at its port', async () => {
    const path = join(dir, 'leases.sock');
    const { started, socket } = await alone('--lease-socket', path, '--http', '127.0.0.1:0');
    expect([path, socket].map((file) => statSync(file).mode & 0o777)).toEqual([0o660, 0o600]);
    const ask = askAt(path);
    expect((await ask('POST', '/v1/leases', { name: 'job', waitMs: 20_000 })).status).toBe(201);
    expect((await ask('POST', '/command', { command: 'leave' })).status).toBe(403);
    expect((await run('leave', '--socket', path)).code).toBe(2);
    expect((await ask('GET', '/leader?election=job')).body['name']).toBe('n1');
    const port = `http://${String((await started.line('http'))['address'])}`;
    expect((await fetch(`${port}/v1/leases`, { method: 'POST' })).status).toBe(403);
    for (const method of ['HEAD', 'OPTIONS'])
      expect((await fetch(`${port}/health`, { method })).status).toBe(200);
  });

  it('keeps 1,000 clients waiting, answers /health meanwhile, and serves them all', async () => {
    const ask = askAt((await alone()).socket);
    const grant = () => ask('POST', '/v1/leases', { name: 'job', waitMs: 25_000 });
    const revoke = (id: unknown) => ask('DELETE', `/v1/leases/${String(id)}`);
    const first = await grant();
    const turns = Array.from({ length: 1_000 }, async () => {
      const { status, body } = await grant();
      return { statuses: `${status} ${(await revoke(body['id'])).status}`, term: body['term'] };
    });
    const health = await ask('GET', '/health');
    expect(health.status, JSON.stringify(health.body)).toBe(200);
    await revoke(first.body['id']);
    const served = await Promise.all(turns);
    expect(new Set(served.map(({ statuses }) => statuses))).toEqual(new Set(['201 204']));
    expect(new Set(served.map(({ term }) => term)).size).toBe(1_000);
  }, 60_000);

  it('does not call its own vote missing when /health is the first thing after a stall', async () => {
    const { started, socket } = await alone();
    const ask = askAt(socket);
    await expect.poll(async () => (await ask('GET', '/health')).status, SOON).toBe(200);
    const client = await openConnection(socket);
    await ask('GET', '/live'); // by now the agent has accepted the other connection
    started.kill('SIGSTOP');
    await sleep(1_050); // two renewal times
    const answer = client.send('GET /health');
    started.kill('SIGCONT');
    expect(await answer).toBe(200);
  });

  it('does not call its vote missing after a stall that has cost it 1,000 leases', async () => {
    const { started, socket } = await alone();
    const ask = askAt(socket);
    await expect.poll(async () => (await ask('GET', '/health')).status, SOON).toBe(200);
    const grant = (_, i) => ask('POST', '/v1/leases', { name: `job-${i}`, waitMs: 20_000 });
    const grants = await Promise.all(Array.from({ length: 1_000 }, grant));
    expect(new Set(grants.map(({ status }) => status))).toEqual(new Set([201]));
    const client = await openConnection(socket);
    await ask('GET', '/live');
    started.kill('SIGSTOP');
    await sleep(2_200); // longer than the lease
    const answer = client.send('GET /health');
    started.kill('SIGCONT');
    expect(await answer).toBe(200);
  }, 60_000);

  it('answers a view before most of the grants that open connections have sent before it', async () => {
    const { started, socket } = await alone();
    const crowd = await Promise.all(Array.from({ length: 300 }, () => openConnection(socket)));
    const last = await openConnection(socket);
    await askAt(socket)('GET', '/live');
    started.kill('SIGSTOP');
    // Without a name, each one is refused as soon as it is read.
    const order = [];
    const answers = [...crowd.map(({ send }) => send('POST /v1/leases')), last.send('GET /live')];
    started.kill('SIGCONT');
    await Promise.all(answers.map(async (status) => order.push(await status)));
    expect(order.filter((status) => status === 400)).toHaveLength(300);
    expect(order.slice(0, 150)).toContain(200);
  });

  it('answers a refresh before most of the grants that connected before it', async () => {
    const { started, socket } = await alone();
    const ask = askAt(socket);
    const grant = (name: string) => ask('POST', '/v1/leases', { name, waitMs: 20_000 });
    const held = await grant('held');
    let granted = 0;
    started.kill('SIGSTOP'); // so that all connections are queued, in this order
    const burst = Array.from({ length: 200 }, async (_, index) => {
      const { status } = await grant(`job-${index}`);
      granted += 1;
      return status;
    });
    const refresh = ask('PUT', `/v1/leases/${String(held.body['id'])}`);
    await new Promise(setImmediate);
    started.kill('SIGCONT');
    expect((await refresh).status).toBe(200);
    expect(granted).toBeLessThan(50);
    expect(new Set(await Promise.all(burst))).toEqual(new Set([201]));
  }, 60_000);

  it('gets the refreshes of the command line over one connection', async () => {
    const socket = join(dir, 'mock.sock');
    let connections = 0;
    const server = createServer((_, response) => response.end('{}')).listen(socket);
    server.on('connection', () => (connections += 1));
    for (let count = 0; count < 3; count += 1)
      expect((await askAt(socket)('PUT', '/v1/leases/ID')).status).toBe(200);
    server.close();
    expect(connections).toBe(1);
  });
});

describe('lock', () => {
  it('runs commands one after the other, and returns their exit codes', async () => {
    const { socket } = await alone();
    const script = `${note('in')}; sleep 0.3; ${note('out')}; echo $BELLWETHER_ELECTION; exit $0`;
    const lock = (code: string) =>
      run('lock', 'db', '--socket', socket, '--', 'sh', '-c', script, code);
    const ends = await Promise.all([lock('0'), lock('7')]);
    expect(ends).toMatchObject([
      { code: 0, stdout: 'db\n' },
      { code: 7, stdout: 'db\n' },
    ]);
    expect(noted()).toEqual(['in', 'out', 'in', 'out']);
    expect(await lock('0')).toMatchObject({ code: 0, stderr: '' });
  });

  it('ends with 75 if the lock is taken, and with 76 if its agent freezes', async () => {
    const { started, socket } = await alone();
    const script = `trap 'exit 0' TERM; ${note('in')}; sleep 60`;
    const holder = run('lock', 'db', '--socket', socket, '--', 'sh', '-c', script);
    await expect.poll(noted, SOON).toEqual(['in']);
    const late = await run('lock', 'db', '--socket', socket, '--wait-ms', '0', '--', 'true');
    expect([late.code, late.stderr]).toEqual([75, expect.stringContaining('n1 holds it')]);
    started.kill('SIGSTOP');
    expect((await holder).code).toBe(76);
  });

  it.each([
    [127, 'does not exist', 'lock', 'db', '--', './typo.sh'],
    [2, '--wait-ms must be', 'lock', 'db', '--wait-ms', 'soon', '--', 'true'],
    [2, 'no agent answers', 'lock', 'db', '--socket', '/nowhere.sock', '--', 'true'],
    [127, 'does not exist', 'exec', '--agent', '--election', 'job', '--', './typo.sh'],
    [2, 'give --election once', 'exec', '--agent', '--', 'true'],
    [2, 'leave out --voters', 'exec', '--agent', '--voters', 'n1', '--', 'true'],
  ])('ends at once with %i: %s', async (code, message, ...args) => {
    expect(await run(...args)).toMatchObject({ code, stderr: expect.stringContaining(message) });
  });
});

describe('exec --agent', () => {
  const exec = (socket: string, script: string, ...flags: string[]) =>
    new Started([
      ...['exec', '--agent', '--socket', socket, '--election', 'job', ...flags],
      ...['--', 'sh', '-c', script],
    ]);

  it('keeps the name while its program drains, and outlasts a restart of the agent', async () => {
    const { started, socket } = await alone();
    const script = (who: string, drain: string) =>
      `trap '${drain}; ${note(`${who} out`)}; exit 0' TERM; ${note(`${who} in`)}; sleep 60`;
    const first = exec(socket, script('a', 'sleep 2.5'));
    await expect.poll(noted, SOON).toEqual(['a in']);
    const second = exec(socket, script('b', ':'));
    await expect.poll(() => second.stderr, SOON).toContain("waiting for 'job': n1 holds it");
    first.kill('SIGTERM');
    await expect.poll(noted, SOON).toEqual(['a in', 'a out', 'b in']);
    expect((await first.ended()).code).toBe(0);
    started.kill('SIGTERM');
    expect((await started.ended()).code).toBe(0);
    expect(noted().at(-1)).toBe('b out');
    await alone();
    await expect.poll(() => noted().slice(3), SOON).toEqual(['b out', 'b in']);
  });

  it('runs its program under an agent with the preset `fast`, and hands it on', async () => {
    const { socket } = await alone('--preset', 'fast');
    const first = exec(socket, `${note('a')}; sleep 60`);
    await expect.poll(noted, SOON).toContain('a');
    exec(socket, `${note('b')}; sleep 60`);
    first.kill('SIGKILL');
    await expect.poll(noted, SOON).toContain('b');
  });

  it('goes on when its agent is back with a shorter lease', async () => {
    const { started, socket } = await alone('--stop-before-ms', '900', '--lease-ms', '6000');
    exec(socket, `${note('in')}; sleep 1.5; ${note('stayed')}; sleep 60`);
    await expect.poll(noted, SOON).toEqual(['in', 'stayed']);
    started.kill('SIGTERM');
    await started.ended();
    await alone('--lease-ms', '1000');
    await expect.poll(() => noted().slice(2), SOON).toContain('stayed');
  }, 60_000);

  it('runs a schedule, and the next leader repeats a run that was killed', async () => {
    const { socket } = await alone();
    const begun = note('$BELLWETHER_DUE $BELLWETHER_ATTEMPT');
    const first = exec(socket, `${begun}; sleep 60`, '--schedule', '* * * * * *');
    await expect.poll(noted, SOON).toHaveLength(1);
    const second = exec(socket, begun, '--schedule', '* * * * * *');
    first.kill('SIGKILL');
    await expect.poll(() => noted().length, SOON).toBeGreaterThan(2);
    const [killed, repeated, next] = noted();
    expect(repeated).toBe(killed!.replace(/1$/, '2'));
    expect(next! > repeated! && next!.endsWith(' 1')).toBe(true);
    second.kill('SIGTERM');
    expect((await second.ended()).code).toBe(0);
  });
});

it('a waiting exec says who leads, warns of an idle agent and of a missing program', async () => {
  const { started } = await alone('--election', 'leader');
  await started.line('elected');
  const cluster = ['--voters', 'n1', '--cluster', `e2e-${process.pid}`, '--bind', '127.0.0.1:0'];
  const seed = ['--join', await addressOf(started)];
  const exec = new Started(['exec', '--name', 'mail', ...cluster, ...seed, '--', './typo.sh']);
  for (const text of ["n1 leads 'leader'", 'idle-leader: ', 'no-program: '])
    await expect.poll(() => exec.stderr, SOON).toContain(text);
});

it('an agent leaves the default election to an exec for as long as that runs', async () => {
  const { started } = await alone();
  await started.line('elected');
  const cluster = ['--voters', 'n1', '--cluster', `e2e-${process.pid}`, '--bind', '127.0.0.1:0'];
  const seed = ['--join', await addressOf(started)];
  const exec = new Started(['exec', '--name', 'mail', ...cluster, ...seed, '--', 'true']);
  expect((await exec.ended()).code).toBe(0);
  expect(exec.stderr).not.toContain('idle-leader');
  const tenures = () => started.lines.filter(({ event }) => event === 'elected').length;
  await expect.poll(tenures, SOON).toBeGreaterThan(1);
});
