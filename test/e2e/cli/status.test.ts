import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { type ClusterNode, type NodeOptions, createNode } from '../../../src/index.ts';
import { addressOf, endAll, run, socketOf } from '../../support/processes.ts';
import { ROOMY, roomyAgent } from '../../support/roomy.ts';

const nodes: ClusterNode[] = [];
const directory = mkdtempSync(join(tmpdir(), 'status-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.close()));
  await endAll();
});

async function libraryNode(options: NodeOptions): Promise<ClusterNode> {
  const node = await createNode({ bind: '127.0.0.1:0', ...options });
  nodes.push(node);
  return node;
}

it('joins a cluster of library nodes with only a seed and the key', { tags: 'slow' }, async () => {
  const keyFile = join(directory, 'key');
  writeFileSync(keyFile, (await run('keygen')).stdout, { mode: 0o600 });
  const shared = { keyFile, voters: ['a', 'b', 'c'], ...ROOMY, driftPpm: 30_000 };
  const a = await libraryNode({ ...shared, name: 'a', discover: false });
  const b = await libraryNode({ ...shared, name: 'b', seeds: [a.self.address] });
  await libraryNode({ ...shared, name: 'C', seeds: [a.self.address] });
  const warnings: string[] = [];
  a.on('warning', ({ code }) => warnings.push(code));
  await b.campaign('worker');

  const flags = ['--join', a.self.address, '--key-file', keyFile];
  const { code, stdout } = await run('status', ...flags);
  expect(stdout).toMatch(/^degraded: 2 of 3 voters answer; 0 more machines may fail/);
  expect(stdout).toMatch(/^worker +b +\d+ +1$/m);
  expect(stdout).toContain('c was never seen: a member is named C, and letter case counts');
  expect(stdout).not.toContain('~status');
  expect(code).toBe(3);
  expect(warnings).not.toContain('config-mismatch');
  const visitors = () => a.members.filter(({ name }) => name.startsWith('~status:'));
  await expect.poll(visitors).toMatchObject([{ state: 'left' }]);

  const withoutKey = await run('status', '--join', a.self.address);
  expect(withoutKey).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/no member answers .* the key/),
  });
});

it('joins voters with different leases, all shorter than its own', async () => {
  const voters = ['a', 'b'];
  const a = await libraryNode({
    voters,
    name: 'a',
    leaseMs: 1_900,
    maxLeaseMs: 1_950,
    discover: false,
  });
  const b = await libraryNode({
    voters,
    name: 'b',
    leaseMs: 1_850,
    maxLeaseMs: 1_900,
    seeds: [a.self.address],
  });
  await b.campaign('worker');
  const { stdout } = await run('status', '--join', a.self.address);
  expect(stdout).toMatch(/^ok: 2 of 2 voters answer/);
  expect(stdout).toMatch(/^worker +b /m);
});

it(
  'asks an agent through its socket and its port, and exits by the verdict',
  { tags: 'slow' },
  async () => {
    const a = roomyAgent('a', '--voters', 'a', '--http', '127.0.0.1:0');
    const b = roomyAgent('b', '--voters', 'a', '--join', await addressOf(a), '--no-election');
    await a.line('elected');
    const socket = await socketOf(b);
    // The socket opens before the voter has answered.
    await expect.poll(async () => (await run('health', '--socket', socket)).code).toBe(0);
    const { code, stdout } = await run('status', '--socket', socket, '--json');
    const expected = { verdict: 'ok', elections: [{ name: 'leader', leader: 'a' }] };
    expect([code, JSON.parse(stdout)]).toMatchObject([0, expected]);

    const url = `http://${String((await a.line('http'))['address'])}/status`;
    const answers = await Promise.all([1, 2, 3].map(async () => (await fetch(url)).json()));
    expect(answers).toMatchObject([expected, expected, expected]);
    expect(await (await fetch(`${url}?limit=0`)).json()).toMatchObject({
      elections: [],
      groups: [{ pattern: '*', count: 1 }],
    });
    expect((await fetch(`${url}?limit=-1`)).status).toBe(400);

    a.kill('SIGKILL');
    await b.line('quorum', { held: false });
    expect(await run('status', '--socket', socket)).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^down: no quorum/),
    });
  },
);
