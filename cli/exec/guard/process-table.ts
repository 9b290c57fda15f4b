import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { type ListedProcess, askPs, listedByPs } from './ps-table.ts';

/** One process, as /proc shows it. */
export interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /**
   * Start time in clock ticks since boot. Together with `pid`, it identifies one process for good.
   */
  readonly startedAt: number;
  /** The process group that has the keys of its terminal. */
  readonly foregroundGroup: number;
  readonly isStopped: boolean;
  /** The number of the signal that has stopped it; 0 if the system does not tell. */
  readonly stopSignal: number;
  /** Bit N - 1 is set if it ignores signal N. */
  readonly ignoredSignals: number;
  /** The same for the signals that it has a handler for. */
  readonly caughtSignals: number;
  /** Whether it is still a copy of its parent, such as a subshell, and has started no program. */
  readonly isFork: boolean;
}

export type ProcessId = Pick<Process, 'pid' | 'startedAt'>;

/** The kernel's flag for a process that has not called `exec` since its `fork`. */
const PF_FORKNOEXEC = 0x40;

/** The last argument of the shell that `SignalWitness` runs. */
export const WITNESS_NAME = 'signal-witness';

/**
 * The names of shells, also with a version or a variant: `ksh93`, `zsh-5.9`, `bash-static`, and
 * Yocto's `busybox.nosuid` and `bash.bash`. A login shell begins with a dash.
 */
const SHELL =
  /^-?(busybox|toybox|fish|(a|ba|rba|da|hu|k|mk|ok|ya|z)?sh)(-?\d[\d.]*|-static)?(\.\w+)?$/;

/**
 * Ignores a process that has ended, or that now belongs to another user. `isAlive` still notices
 * when the latter ends.
 */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

/** Returns an empty text if the process has ended, or the file may not be read. */
export function readProcessFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

export const readEnvironment = (pid: number): readonly string[] =>
  readProcessFile(pid, 'environ').split('\0');

/** Whether /proc shows any process of the group, also if it is a zombie. */
export function isGroupShown(group: number): boolean {
  return processIds()?.some((pid) => readStat(pid)?.group === group) === true;
}

export function readProcesses(): readonly Process[] | null {
  const pids = processIds();
  return pids && pids.map(readProcess).filter((one) => one !== null);
}

/** As `readProcesses`, but without /proc it asks `ps`. */
export const listProcesses = (): readonly Process[] | null =>
  hasProc() ? readProcesses() : (askPs()?.map(fromPs) ?? null);

/** As `readProcess`, for a process that `listProcesses` has returned. */
export function findProcess(pid: number): Process | null {
  if (hasProc()) return readProcess(pid);
  const listed = listedByPs(pid);
  return listed && fromPs(listed);
}

/** The `ps` of macOS shows no session, so the process group stands for it. */
const fromPs = (listed: ListedProcess): Process => ({
  ...listed,
  session: listed.group,
  startedAt: 0,
  foregroundGroup: 0,
  stopSignal: 0,
  ignoredSignals: 0,
  caughtSignals: 0,
  isFork: false,
});

/** Whether /proc shows the processes of this system, and not those of another container. */
export function hasProc(): boolean {
  try {
    return readlinkSync('/proc/self') === String(process.pid);
  } catch {
    return false;
  }
}

/** Returns null without /proc. */
function processIds(): readonly number[] | null {
  if (!hasProc()) return null;
  try {
    return readdirSync('/proc')
      .filter((entry) => /^[0-9]+$/.test(entry))
      .map(Number);
  } catch {
    return null;
  }
}

/** Returns null if the process has ended. */
export function readProcess(pid: number): Process | null {
  const found = readStat(pid);
  return found?.hasEnded === false ? found : null;
}

/** Returns null if there is no such process, not even a zombie. */
export function readStat(pid: number): (Process & { readonly hasEnded: boolean }) | null {
  const stat = readProcessFile(pid, 'stat');
  if (stat === '') return null;
  // The second field is the program's name in parentheses, and may contain anything.
  const [state, ...numbers] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const threads = Number(numbers[16]);
  return {
    pid,
    // If only the main thread has ended, the process is a zombie, but its other threads still work.
    hasEnded: state === 'X' || (state === 'Z' && threads <= 1),
    parent: Number(numbers[0]),
    group: Number(numbers[1]),
    session: Number(numbers[2]),
    startedAt: Number(numbers[18]),
    foregroundGroup: Number(numbers[4]),
    isStopped: state === 'T',
    stopSignal: Number(numbers[48] ?? 0),
    ignoredSignals: Number(numbers[29]),
    caughtSignals: Number(numbers[30]),
    isFork: (Number(numbers[5]) & PF_FORKNOEXEC) !== 0,
  };
}

export const isRunning = ({ pid, startedAt }: ProcessId): boolean =>
  findProcess(pid)?.startedAt === startedAt;

/**
 * Checks the file that runs and the name by which it was called, such as the `sh` of a script's
 * first line. The process name would be that of the script.
 */
export function isShell(pid: number): boolean {
  if (!hasProc()) return SHELL.test(basename(listedByPs(pid)?.program ?? ''));
  // If its witness got SIGTERM too, a nested `lock` would think that its command has the signal.
  if (readProcessFile(pid, 'cmdline').endsWith(`\0${WITNESS_NAME}\0`)) return false;
  const names = [
    // After an update of the shell, the link ends in ` (deleted)`.
    (): string => readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, ''),
    (): string => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0', 1)[0]!,
  ];
  return names.some((read) => {
    try {
      return SHELL.test(basename(read()));
    } catch {
      return false;
    }
  });
}
