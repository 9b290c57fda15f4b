import { randomBytes } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { previousLibrary } from '../../support/releases.ts';
import { ROOMY } from '../../support/roomy.ts';

it('sealed notices pass both ways between a node with a thread and the previous release', async () => {
  const { createNode } = await import(new URL('../../../dist/index.js', import.meta.url).href);
  const previous = await import(previousLibrary());
  const options = { ...ROOMY, bind: '127.0.0.1:0', keys: [randomBytes(32)] };
  const old = await previous.createNode({ ...options, name: 'old' });
  const seeds = [old.self.address];
  const fresh = await createNode({ ...options, seeds, name: 'new', maxBlockMs: 60_000 });
  const calls: string[] = [];
  for (const node of [old, fresh]) {
    onTestFinished(() => node.close());
    node.subscribe('stale', ({ from, text }) => calls.push(`${text} from ${from} to ${node.name}`));
  }

  const both = { reached: ['new', 'old'], heard: ['new', 'old'], missed: [] };
  expect(await fresh.broadcast('stale', 'tea', { timeoutMs: 60_000 })).toEqual(both);
  expect(await old.broadcast('stale', 'rice', { timeoutMs: 60_000 })).toEqual(both);
  expect(calls.sort()).toEqual([
    'rice from old to new',
    'rice from old to old',
    'tea from new to new',
    'tea from new to old',
  ]);
  expect(old.metrics()['wire.dropped']).toBe(0);
});
