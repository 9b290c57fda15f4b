import { execSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type ClusterNode, type NodeOptions, createNode } from '../../../src/index.ts';
import { setTimeout as sleep } from 'node:timers/promises';

const nodes: ClusterNode[] = [];
let stateDir: string;

beforeEach(() => void (stateDir = mkdtempSync(join(tmpdir(), "it's state-"))));
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.close()));
  rmSync(stateDir, { recursive: true });
});

async function start(name: string, voters: string[], options: NodeOptions = {}) {
  const shared = { bind: '127.0.0.1:0', preset: 'loopback', stateDir } as const;
  const node = await createNode({ ...shared, name, voters, ...options });
  nodes.push(node);
  return node;
}

const untilFile = (file: string) => expect.poll(() => readdirSync(stateDir)).toContain(file);

const refusal = (started: Promise<unknown>) =>
  started.then(
    () => 'accepted',
    (error: Error) => error.message,
  );

it('accepts a corrected list while there never was a quorum, and only until then', async () => {
  for (const mistaken of [['N1'], ['n1', '10.0.0.2', '10.0.0.3']]) {
    const node = await start('n1', mistaken);
    expect(node.voters.voters).toEqual([...mistaken].sort());
    if (mistaken.includes('n1')) {
      // Longer than the wait after a start. Without a majority, a new voter does not serve.
      await sleep(1_500);
      expect(node.health().votes?.reachable).toBe(0);
    }
    await untilFile('default.n1.voter.json');
    await node.close();
  }
  const node = await start('n1', ['n1']);
  await (await node.campaign('worker')).release();
  await node.close();
  expect(await refusal(start('n1', ['n1', 'n2']))).toContain('`bellwether voters add n2`');
});

it('refuses it on a node without a vote that has met a quorum, and says what to run', async () => {
  const first = await start('n3', ['n33']);
  await start('n33', ['n33'], { seeds: [first.self.address] });
  await expect.poll(() => first.health().votes?.reachable).toBe(1);
  await untilFile('default.n3.voter.json');
  await Promise.all(nodes.map((node) => node.close()));

  const message = await refusal(start('n3', ['n3']));
  expect(message).toContain('`bellwether voters replace n33 n3`');
  execSync(/Here: (.*)$/.exec(message)![1]!);
  expect(readdirSync(stateDir)).toContain('default.n33.journal');
  expect((await start('n3', ['n3'])).voters.voters).toEqual(['n3']);
});
