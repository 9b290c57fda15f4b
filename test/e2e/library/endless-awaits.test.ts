import { expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { createNode } from '../../../src/startup/create-node.ts';
import { ROOMY } from '../../support/roomy.ts';

it.each([
  ['schedule', ['@daily']],
  ['lead', []],
  ['distribute', [['item']]],
])('the log says why the code after an awaited %s does not run', async (method, args) => {
  const lines = [];
  const logger = { ...silentLogger, info: (...said) => lines.push(JSON.stringify(said)) };
  const node = await createNode({
    name: 'a',
    voters: ['a'],
    bind: '127.0.0.1:0',
    logger,
    ...ROOMY,
  });
  onTestFinished(() => node.close());
  const start = (name, options) => node[method](name, ...args, () => {}, options);
  const hints = () => lines.filter((line) => line.includes('write void'));
  const caught = start('caught').catch(expect.unreachable);
  const ended = Promise.all([caught, start('stoppable', { signal: new AbortController().signal })]);
  const main = (async () => await start('awaited'))();
  await expect.poll(hints).toEqual([expect.stringContaining(`node.${method}('awaited'`)]);
  await node.close();
  await Promise.all([ended, main]);
});

it('a test cluster says why a call hangs while its time stands still', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const [waited, bare] = [0, 1].map(() => createTestCluster({ voters: ['a', 'b', 'c'] }));
  onTestFinished(async () => {
    warn.mockRestore();
    await Promise.all([waited.close(), bare.close()]);
  });
  await waited.until(waited.node('a').status());
  const call = bare.node('a').withLock('ledger', () => 1);
  await expect
    .poll(() => warn.mock.calls)
    .toEqual([[expect.stringContaining('cluster.until(node.withLock')]]);
  expect(await bare.until(call)).toBe(1);
});
