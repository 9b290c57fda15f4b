import { randomBytes } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { createNode } from '../../../src/index.ts';

it('a member with a key joins with one update, which lists that key', async () => {
  const options = { bind: '127.0.0.1:0', keys: [randomBytes(32)] };
  const seed = await createNode({ ...options, name: 'seed' });
  onTestFinished(() => seed.close());
  const seen = [];
  seed.on('joined', ({ member }) => seen.push(member));
  const node = await createNode({ ...options, name: 'new', seeds: [seed.self.address] });
  onTestFinished(() => node.close());
  const tags = { '~keys': expect.any(String) };
  await expect.poll(() => seen).toMatchObject([{ incarnation: node.self.incarnation, tags }]);
});
