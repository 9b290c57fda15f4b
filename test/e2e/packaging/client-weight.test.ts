import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { COMMANDS } from '../../../cli/commands.ts';
import { endAll, run, socketOf } from '../../support/processes.ts';
import { roomyAgent } from '../../support/roomy.ts';
import { ROOT } from '../../support/source.ts';

let socket: string;
beforeAll(async () => {
  socket = await socketOf(roomyAgent('n1', '--voters', 'n1'));
  await run('lock', '--socket', socket, 'ready', '--', 'true');
});
afterAll(endAll);

it.each(['status', 'history', 'members', 'lock x -- true --join'])(
  '%s loads at most 350 kB',
  async (line) => {
    const folder = mkdtempSync(join(tmpdir(), 'coverage-'));
    onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
    const env = { ...process.env, BELLWETHER_SOCKET: socket, NODE_V8_COVERAGE: folder };
    const args = [join(ROOT, 'dist/cli/main.js'), ...line.split(' ')];
    await promisify(execFile)(process.execPath, args, { env });
    const code = readdirSync(folder)
      .flatMap((file) => JSON.parse(readFileSync(join(folder, file), 'utf8')).result)
      .filter(({ url }) => url.startsWith('file:'))
      .map(({ url }) => readFileSync(new URL(url), 'utf8'))
      .join('');
    expect(code.includes('function askAgentAt')).toBe(true);
    expect(code.length).toBeLessThan(350_000);
  },
);

it.each(Object.keys(COMMANDS))('help %s starts a build that has the command', async (name) => {
  expect(await run('help', name)).toMatchObject({ code: 0, stderr: '' });
});
