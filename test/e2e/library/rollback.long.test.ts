import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { silentLogger } from '../../../src/common/logger.ts';
import { createNode } from '../../../src/startup/create-node.ts';
import { previousLibrary, releaseFolder } from '../../support/releases.ts';
import { ROOMY } from '../../support/roomy.ts';

// The nodes have the slow timings of `ROOMY`, so these limits only end a test that hangs.
vi.setConfig({ testTimeout: 600_000, expect: { poll: { timeout: 120_000 } } });

it('a voter goes back to the previous release and forward again with its directory, and nobody takes that for a restore', async () => {
  const stateDir = releaseFolder();
  const released = await import(previousLibrary());
  const voters = ['n1', 'n2', 'n3'];
  const nodes = [];
  const warnings = [];
  const logger = { ...silentLogger, warn: (_, message) => warnings.push(message) };
  const start = async (create, name) => {
    const seeds = nodes.slice(0, 2).map(({ self }) => self.address);
    nodes.push(
      await create({ name, voters, seeds, stateDir, logger, bind: '127.0.0.1:0', ...ROOMY }),
    );
  };
  const count = () =>
    nodes.at(-1).withLock('count', async (lease) => {
      const { value, mayBeLost } = await lease.inspectSaved();
      await lease.save(String(Number(value) + 1));
      return [value, mayBeLost];
    });
  const journal = () => readFileSync(join(stateDir, 'default.n3.journal'), 'utf8');
  try {
    for (const name of voters) await start(createNode, name);
    expect(await count()).toEqual([null, false]);
    await expect.poll(journal).toContain('"stamps"');

    await nodes.pop().close();
    await start(released.createNode, 'n3');
    expect(await count()).toEqual(['1', false]);

    await nodes.pop().close();
    await start(createNode, 'n3');
    expect(await count()).toEqual(['2', false]);
    await expect.poll(() => nodes[2].health().ready).toBe(true);
    expect(warnings.filter((message) => /state directory|saved value/.test(message))).toEqual([]);
  } finally {
    await Promise.all(nodes.map((node) => node.close()));
  }
});
