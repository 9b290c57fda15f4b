import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { serveAdmin } from '../../../src/admin/index.ts';
import { createNode } from '../../../src/index.ts';
import { ROOMY } from '../../support/roomy.ts';
import { WAIT_MS } from '../../support/wait.ts';

it.each(['after createNode', 'after serveAdmin', 'never'])(
  'a greeting reaches a newcomer that subscribes %s',
  async (when) => {
    const stateDir = mkdtempSync(join(tmpdir(), 'greeting-'));
    onTestFinished(() => rmSync(stateDir, { recursive: true }));
    const options = { ...ROOMY, bind: '127.0.0.1:0', stateDir };
    const a = await createNode({ ...options, name: 'a' });
    onTestFinished(() => a.close());
    const timeoutMs = Math.min(WAIT_MS, 60_000);
    const report = new Promise((resolve) =>
      a.on('joined', () => resolve(a.broadcast('hello', '', { to: ['b'], timeoutMs }))),
    );
    const b = await createNode({ ...options, name: 'b', seeds: [a.self.address] });
    onTestFinished(() => b.close());
    if (when === 'after serveAdmin') await serveAdmin(b, { socket: join(stateDir, 'socket') });
    if (when !== 'never') b.subscribe('hello', () => {});
    const heard = when === 'never' ? [] : ['b'];
    expect(await report).toEqual({ reached: ['b'], heard, missed: [] });
  },
);
