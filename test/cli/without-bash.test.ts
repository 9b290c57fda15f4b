import { expect, it, vi } from 'vitest';
import { shellCommand } from '../../cli/exec/shell-line.ts';

vi.mock('../../cli/exec/find-program.ts', () => ({ findProgram: () => null }));

it('without bash, a line runs with /bin/sh whatever SHELL says', () => {
  expect(shellCommand('backup', '/bin/bash').slice(0, -1)).toEqual(['/bin/sh', '-c']);
});
