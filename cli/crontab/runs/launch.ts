import { basename } from 'node:path';
import type { GuardOptions } from '../../exec/guard/guard-messages.ts';
import { AWAIT_COMMAND, shellCommand } from '../../exec/shell-line.ts';
import type { Job } from '../file/read.ts';
import { lookUpUser, ownUser } from './users.ts';

/** How a line's command is started. */
export interface Launch extends Pick<GuardOptions, 'command' | 'directory' | 'user'> {
  readonly userName: string;
  /** The variables that the command gets in addition to those of this process. */
  readonly env: Readonly<Record<string, string>>;
}

/** @throws Error if the line's user is gone. */
export async function launchOf({ user: wanted, command, variables }: Job): Promise<Launch> {
  const other = wanted === null ? undefined : await lookUpUser(wanted);
  if (other === null) throw new Error(`this machine has no user ${wanted}`);
  const { name, home } = other ?? ownUser();
  const [shell, directory] = [variables['SHELL'] || '/bin/sh', variables['HOME'] || home];
  return {
    command: ['sh', 'bash'].includes(basename(shell))
      ? shellCommand(AWAIT_COMMAND + command, shell, { ...process.env, ...variables }, other?.uid)
      : [shell, '-c', command],
    directory,
    user: other,
    userName: name,
    env: { USER: name, ...variables, SHELL: shell, HOME: directory, LOGNAME: name },
  };
}
