import { randomBytes } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { tagsOf, unpackLibrary } from '../../support/releases.ts';
import { ROOMY } from '../../support/roomy.ts';

it(
  'a sealed notice reaches a node with a thread, and is not sent to one of 0.8',
  { tags: tagsOf('0.8') },
  async () => {
    const { createNode } = await import(new URL('../../../dist/index.js', import.meta.url).href);
    const earlier = await import(unpackLibrary('0.8'));
    const options = { ...ROOMY, bind: '127.0.0.1:0', keys: [randomBytes(32)] };
    const old = await earlier.createNode({ ...options, name: 'old' });
    const seeds = [old.self.address];
    const threaded = await createNode({ ...options, seeds, name: 'threaded', maxBlockMs: 60_000 });
    const sender = await createNode({ ...options, seeds, name: 'sender' });
    for (const node of [old, threaded, sender]) onTestFinished(() => node.close());
    const heard: unknown[] = [];
    threaded.subscribe('stale', (notice) => heard.push(notice));

    const result = await sender.broadcast('stale', 'prices', { timeoutMs: 60_000 });

    expect(result).toEqual({
      reached: ['sender', 'threaded'],
      heard: ['threaded'],
      missed: ['old'],
    });
    expect(heard).toEqual([{ from: 'sender', text: 'prices' }]);
    expect(old.metrics()['wire.dropped']).toBe(0);
  },
);

it(
  'notices pass both ways between this release and 0.9, which is never in `heard`',
  { tags: tagsOf('0.9') },
  async () => {
    const { createNode } = await import(new URL('../../../dist/index.js', import.meta.url).href);
    const earlier = await import(unpackLibrary('0.9'));
    const options = { ...ROOMY, bind: '127.0.0.1:0' };
    const old = await earlier.createNode({ ...options, name: 'old' });
    const fresh = await createNode({ ...options, seeds: [old.self.address], name: 'new' });
    const calls: string[] = [];
    for (const node of [old, fresh]) {
      onTestFinished(() => node.close());
      node.subscribe('t', ({ from }) => calls.push(`${from} to ${node.name}`));
    }

    const both = { reached: ['new', 'old'], missed: [] };
    expect(await fresh.broadcast('t', '', { timeoutMs: 60_000 })).toEqual({
      ...both,
      heard: ['new'],
    });
    expect(await old.broadcast('t', '', { timeoutMs: 60_000 })).toEqual(both);
    expect(calls.sort()).toEqual(['new to new', 'new to old', 'old to new', 'old to old']);
    expect(old.metrics()['wire.dropped']).toBe(0);
  },
);
