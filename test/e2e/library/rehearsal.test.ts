import { expect, it, onTestFinished, vi } from 'vitest';
import { createNode } from '../../../src/index.ts';
import { LocalNode } from '../../../src/node/local-node.ts';

it('a node that takes part in an election has a private one rehearse a handover', async () => {
  const open = vi.spyOn(LocalNode.prototype, 'open');
  const node = await createNode({
    name: 'a',
    voters: ['a'],
    bind: '127.0.0.1:0',
    preset: 'loopback',
    maxBlockMs: false, // a spy does not reach another thread
  });
  onTestFinished(() => node.close());
  void node.lead('job', () => {});
  const opened = () => open.mock.contexts.map((local) => local.driver.settings.name);
  await expect.poll(opened).toEqual(['a', 'rehearsal']);
  expect(node.members.map(({ name }) => name)).toEqual(['a']);
});
