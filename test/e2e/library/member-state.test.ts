import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createNode } from '../../../src/index.ts';

const MEMBER = { role: 'member' };
const nodes = new Map();
let folder;

async function stopAll() {
  await Promise.all([...nodes.values()].map((node) => node.close()));
  nodes.clear();
}

async function start(name, options) {
  await nodes.get(name)?.close();
  nodes.delete(name);
  const seeds = [...nodes.values()].map(({ self }) => self.address);
  const stateDir = join(folder, name);
  const node = await createNode({ name, bind: '127.0.0.1:0', seeds, stateDir, ...options });
  nodes.set(name, node);
  return node;
}

beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'member-'))));
afterEach(async () => {
  await stopAll();
  rmSync(folder, { recursive: true });
});

it(
  'forgets a misspelt list at its next start, even one that names it',
  { tags: 'slow' },
  async () => {
    const b = await start('b', MEMBER);
    await start('a', { voters: ['a', 'b', 'typo'] });
    await expect.poll(() => b.voters.total).toBe(3);
    await stopAll();
    for (const name of 'ab') expect((await start(name, MEMBER)).voters.total).toBe(0);
  },
);

it(
  'becomes a voter with its state directory, and cannot just go back',
  { tags: 'slow' },
  async () => {
    for (const name of 'abcd') await start(name, MEMBER);
    for (const name of 'abc') {
      await start(name, { voters: ['a', 'b', 'c'] });
      if (name === 'b') await nodes.get('a').campaign('job');
    }
    await expect.poll(async () => (await nodes.get('d').status()).quorum?.reachable).toBe(3);
    await expect(start('a', MEMBER)).rejects.toThrow('role is member, which does not vote');
  },
);
