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

it('a long value waits for the upgrade, keeps its directory from the previous release, and can be taken back', async () => {
  const stateDir = releaseFolder();
  const released = await import(previousLibrary());
  const voters = ['n1', 'n2', 'n3'];
  const nodes = new Map();
  const start = async (create, name) => {
    const seeds = [...nodes.values()].map(({ self }) => self.address);
    const options = { name, voters, seeds, stateDir, logger: silentLogger, bind: '127.0.0.1:0' };
    nodes.set(name, await create({ ...options, ...ROOMY }));
  };
  const stop = (name) =>
    nodes
      .get(name)
      .close()
      .then(() => nodes.delete(name));
  const long = 'x'.repeat(4_096);
  const save = (text) => nodes.get('n1').withLock('job', (lease) => lease.save(text));
  const read = (name) => nodes.get(name).withLock('job', (lease) => lease.saved());
  const journal = () => readFileSync(join(stateDir, 'default.n3.journal'), 'utf8');
  const knows = (name) => () => nodes.get('n1').members.find((one) => one.name === name)?.version;
  try {
    for (const name of voters) await start(name === 'n3' ? released.createNode : createNode, name);
    await expect.poll(knows('n3')).toBe('0.13.0');
    await expect(save(long)).rejects.toMatchObject({
      code: 'ERR_VERSION',
      details: { node: 'n3' },
    });

    await stop('n3');
    await expect.poll(() => save(long).then(() => 'saved', String)).toBe('saved');
    await start(released.createNode, 'n3');
    const warnings = async () => (await nodes.get('n1').status()).warnings;
    await expect.poll(warnings).toContainEqual(
      expect.objectContaining({
        code: 'values-too-long',
        message: expect.stringContaining('n3'),
      }),
    );
    expect(await read('n2')).toBe(long);
    await expect.poll(() => nodes.get('n3').saved('before-job').catch(String)).toBeNull();

    await stop('n3');
    await start(createNode, 'n3');
    await expect.poll(journal).toContain(btoa(long));
    await stop('n3');
    await expect(start(released.createNode, 'n3')).rejects.toThrow(
      /newer release.*Start this node with that release again/,
    );

    await start(createNode, 'n3');
    await save('short');
    await expect.poll(journal).toContain(btoa('short'));
    await stop('n3');
    await start(released.createNode, 'n3');
    expect(await read('n3')).toBe('short');
  } finally {
    await Promise.all([...nodes.values()].map((node) => node.close()));
  }
});
