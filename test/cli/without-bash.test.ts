import { expect, it, vi } from 'vitest';
import { shellFor } from '../../cli/exec/shell-line.ts';

const sh = vi.hoisted(() => ({ status: 0 }));
vi.mock('../../cli/exec/find-program.ts', () => ({ findProgram: () => null }));
vi.mock('node:child_process', () => ({ spawnSync: () => sh }));

it.each([
  ['dash', 0, 'backup &> log', [expect.stringContaining('--check has "&>", which needs bash')]],
  ['dash', 0, 'backup > log 2>&1', []],
  ['BusyBox', 1, 'backup &> log', []],
])('without bash, %s (exit code %i) is asked to run %s', (_, status, line, expected) => {
  sh.status = status;
  const problems: string[] = [];
  expect(shellFor('--check', line, problems)).toEqual(['/bin/sh', '-c']);
  expect(problems).toEqual(expected);
});
