import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createNode } from '../../../src/index.ts';
import { ROOMY } from '../../support/roomy.ts';

it('a state directory keeps its saved values when it is moved', { tags: 'slow' }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'moved-state-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  async function withLease(name, use) {
    const options = { name: 'a', voters: ['a'], bind: '127.0.0.1:0', ...ROOMY };
    const node = await createNode({ ...options, stateDir: join(folder, name) });
    return node.withLock('job', use).finally(() => node.close());
  }
  await withLease('old', (lease) => lease.save('kept'));
  renameSync(join(folder, 'old'), join(folder, 'new'));
  expect(await withLease('new', (lease) => lease.saved())).toBe('kept');
});
