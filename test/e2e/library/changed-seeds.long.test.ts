import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createNode } from '../../../src/index.ts';
import { freePorts } from '../../support/ports.ts';
import { ROOMY } from '../../support/roomy.ts';

const SOON = { timeout: 20_000 };
const RELEASE = { tags: 'release', timeout: 60_000 };

it('a node whose new seeds lead nowhere names a seed with which it returns', RELEASE, async () => {
  const stateDir = mkdtempSync(join(tmpdir(), 'changed-seeds-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  async function open(options) {
    const node = await createNode({ voters: ['a'], bind: '127.0.0.1:0', ...ROOMY, ...options });
    onTestFinished(() => node.close());
    return node;
  }
  const { address } = (await open({ name: 'a' })).self;
  const first = await open({ name: 'b', stateDir, seeds: [address] });
  await expect.poll(() => first.members, SOON).toHaveLength(2);
  await first.close();

  const wrong = `127.0.0.1:${freePorts()}`;
  const alone = await open({ name: 'b', stateDir, seeds: [wrong] });
  const hint = await new Promise((resolve) =>
    alone.on('warning', ({ code, details }) => code === 'silent-seeds' && resolve(details.hint)),
  );
  expect(hint).toMatch(new RegExp(`^the seeds have changed.*such as ${address}`));
  await alone.close();

  const back = await open({ name: 'b', stateDir, seeds: [wrong, address] });
  await expect.poll(() => back.members, SOON).toHaveLength(2);
});
