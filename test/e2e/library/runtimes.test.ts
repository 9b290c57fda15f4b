import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { READ_ONLY, maySync } from '../../support/permissions.ts';
import { WAIT_MS } from '../../support/wait.ts';

const SERVICE = fileURLToPath(new URL('../fixtures/restricted.mjs', import.meta.url));

let stateDir: string;
beforeEach(() => void (stateDir = realpathSync(mkdtempSync(join(tmpdir(), 'runtime-')))));
afterEach(() => rmSync(stateDir, { recursive: true }));

async function run(flags: string[], options: object, quirk = '') {
  const args = [...flags, SERVICE, JSON.stringify(options), quirk];
  return (await promisify(execFile)(process.execPath, args, { timeout: WAIT_MS })).stdout;
}

describe("under Node's permission model, a voter with a state directory", () => {
  const writable = () => [...READ_ONLY, `--allow-fs-write=${stateDir}`];

  it('leads if it may write there, unless this Node.js forbids fsync', async () => {
    const expected = maySync(writable(), join(stateDir, 'probe'))
      ? /^runs\n$/
      : /^ERR_STATE: .*fsync/;
    expect(await run(writable(), { stateDir })).toMatch(expected);
  });

  it('does not start if it may not, and names the flag', async () => {
    expect(await run(READ_ONLY, { stateDir })).toMatch(/^ERR_STATE: .*--allow-fs-write/);
  });

  it('does not start if it may not sync, but a node that does not vote does', async () => {
    expect(await run(writable(), { stateDir }, 'no-fsync')).toMatch(/^ERR_STATE: .*fsync/);
    expect(readdirSync(stateDir).filter((file) => file !== '.gitignore')).toEqual([]);
    expect(await run(writable(), { stateDir, voters: ['b'] }, 'no-fsync')).toContain('runs\n');
  });
});

it('in another runtime than Node.js, `releaseOnExit` warns that there is no companion', async () => {
  expect(await run([], { releaseOnExit: true }, 'deno')).toMatch(/no-companion/);
});

it('in another runtime than Node.js, `maxBlockMs` is refused', async () => {
  expect(await run([], { maxBlockMs: 5_000 }, 'deno')).toMatch(/^ERR_OPTIONS: .*maxBlockMs.*Deno/);
});

it.each([
  ['in Deno', [], 'deno'],
  ['under the permission model', READ_ONLY, ''],
])('%s, the preset `fast` leads without its thread, and warns', async (_, flags, quirk) => {
  expect(await run(flags, { preset: 'fast' }, quirk)).toMatch(/^no-thread\n(.*\n)*runs\n$/m);
});

it(
  '`onOverrun` is in time if the clock of its thread began later, as in Deno and Bun',
  { tags: 'slow' },
  async () => {
    await expect(run([], { onOverrun: 'exit' }, 'own-clock')).rejects.toMatchObject({
      signal: 'SIGKILL',
      stdout: 'blocks\n',
    });
  },
);
