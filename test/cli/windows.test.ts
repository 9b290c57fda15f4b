import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { GuardedCommand } from '../../cli/exec/guard/guarded-command.ts';

// What can be shown without Wine. test/e2e/cli/windows.long.test.ts runs the real thing.

const folder = mkdtempSync(join(tmpdir(), 'pipes-'));
const { platform } = process;
Object.defineProperty(process, 'platform', { value: 'win32' });
const { createPipe, endpointOf } = await import('../../src/admin/sockets/named-pipes.ts');
afterAll(() => {
  Object.defineProperty(process, 'platform', { value: platform });
  rmSync(folder, { recursive: true });
});

it('no program is started that could outlive its lease', () => {
  const options = { command: ['true'], stopBeforeMs: 1, drainMs: 1 };
  expect(() => new GuardedCommand(options)).toThrow('does not run on Windows');
});

it('the path of a socket leads to the pipe of the last agent that took it', () => {
  const path = join(folder, 'a.sock');
  const [first, second] = [createPipe(path), createPipe(path)];
  expect(second).toMatch(/^\\\\\.\\pipe\\/);
  expect(second).not.toBe(first);
  expect(endpointOf(path)).toBe(second);
  expect(createPipe(first)).toBe(first);
  expect(endpointOf(first)).toBe(first);
});

it('a file of the user is not overwritten for a socket', () => {
  const path = join(folder, 'notes.txt');
  writeFileSync(path, 'mine');
  expect(() => createPipe(path)).toThrow('another file has this name');
  expect(readFileSync(path, 'utf8')).toBe('mine');
});
