import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { planExec } from '../../../cli/exec/exec-flags.ts';

it.each([0, 3])('a shell that is told to stop ends as its command does: %i', async (code) => {
  const shellCommand = `sh -c 'kill $PPID; exit ${code}'; echo next`;
  const [shell, ...words] = (await planExec({ shellCommand }, [])).command;
  expect(spawnSync(shell!, words, { encoding: 'utf8' })).toMatchObject({
    status: code,
    stdout: '',
  });
});
