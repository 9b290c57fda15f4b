import { spawnSync } from 'node:child_process';
import { constants } from 'node:os';
import { readProcess, readProcesses, signal } from '../guard/process-table.ts';
import { isInForeground } from './terminal.ts';

/** A process that a parent with job control starts leads its group, and so cannot leave it. */
const isJobLeader = (): boolean => readProcess(process.pid)?.group === process.pid;

/**
 * Lends the terminal to a command that has made a process group of its own, as `timeout` does.
 * Without `lock`, the command would have led the job's group already, and stayed in the foreground.
 */
export class Foreground {
  readonly #commandPid: number;
  readonly #onRefused: (cause: string) => void;
  #isLent = false;
  #isRefused = false;

  constructor(commandPid: number, onRefused: (cause: string) => void) {
    this.#commandPid = commandPid;
    this.#onRefused = onRefused;
  }

  /** Acts only once the command waits for the terminal, because a pager may need it instead. */
  lendIfNeeded(): void {
    if (this.#isRefused || !this.#isWaiting()) return;
    // A script that shares the group of `lock` would no longer get Ctrl-C.
    this.#isLent = isJobLeader() && setForeground(this.#commandPid);
    if (this.#isLent) return signal(-this.#commandPid, 'SIGCONT');
    this.#isRefused = true;
    this.#onRefused('it has left its process group, as timeout does without --foreground');
  }

  takeBack(): void {
    if (this.#isLent && readProcess(process.pid)?.foregroundGroup === this.#commandPid)
      setForeground(process.pid);
    this.#isLent = false;
  }

  /** An interactive shell that was killed has not given the terminal back. */
  reclaim(isOfCommand: (pid: number) => boolean): void {
    if (isInForeground()) return;
    const { group, foregroundGroup } = readProcess(process.pid)!;
    const holders = (readProcesses() ?? []).filter((one) => one.group === foregroundGroup);
    if (holders.every(({ pid }) => isOfCommand(pid))) setForeground(group);
  }

  #isWaiting(): boolean {
    const command = readProcess(this.#commandPid);
    if (command?.group !== this.#commandPid || !isInForeground()) return false;
    // /proc shows no signal for a program such as `sudo`.
    const causes = [
      constants.signals.SIGTTIN,
      constants.signals.SIGTTOU,
      ...(command.isStopped ? [] : [0]),
    ];
    return (readProcesses() ?? []).some(
      ({ group, isStopped, stopSignal }) =>
        group === command.group && isStopped && causes.includes(stopSignal),
    );
  }
}

/** Neither Node.js nor a shell offers `tcsetpgrp`. @returns False if Perl is missing, or fails. */
function setForeground(group: number): boolean {
  const script = `$SIG{TTOU} = 'IGNORE'; open(T, '<', '/dev/tty') && tcsetpgrp(fileno(T), ${group}) or exit 1`;
  const env = { PATH: process.env['PATH'] };
  return spawnSync('perl', ['-MPOSIX', '-e', script], { stdio: 'ignore', env }).status === 0;
}
