import { spawnSync } from 'node:child_process';

/** The guard waits for `ps`, and must soon read its clocks again. */
const TIMEOUT_MS = 1_000;
/** How long a list serves for single processes. Signal 0 tells sooner that one has ended. */
const FRESH_MS = 1_000;
/** One option for each column, because POSIX takes all that follows `=` for the heading. */
const COLUMNS = ['pid', 'ppid', 'pgid', 'stat', 'comm'].flatMap((name) => ['-o', `${name}=`]);
const ROW = /^\s*(\d+)\s+(\d+)\s+(\d+)\s+(\S+)\s+(.*)$/gm;

export interface ListedProcess {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly isStopped: boolean;
  /** The name or path of its program. */
  readonly program: string;
}

let latest: readonly ListedProcess[] = [];
let askedMs = -Infinity;

/**
 * Lists the processes of a system without /proc.
 *
 * @returns Null if `ps` is missing or fails, or shows the processes of another container.
 */
export function askPs(): readonly ListedProcess[] | null {
  const { stdout, status } = spawnSync('ps', ['-A', ...COLUMNS], {
    stdio: ['ignore', 'pipe', 'ignore'],
    env: { ...process.env, PATH: `${process.env['PATH'] ?? '/bin'}:/bin:/usr/bin` },
    encoding: 'utf8',
    maxBuffer: Infinity,
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  askedMs = performance.now();
  const all = status === 0 ? [...stdout.matchAll(ROW)].flatMap(processOf) : [];
  if (!all.some(({ pid, parent }) => pid === process.pid && parent === process.ppid)) return null;
  return (latest = all);
}

/** Returns null if the process has ended, or is newer than the latest list. */
export function listedByPs(pid: number): ListedProcess | null {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return null;
  }
  if (performance.now() - askedMs > FRESH_MS) askPs();
  return latest.find((one) => one.pid === pid) ?? null;
}

function processOf([, pid, parent, group, state, program]: RegExpExecArray): ListedProcess[] {
  if (state!.startsWith('Z')) return [];
  return [
    {
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      isStopped: state!.startsWith('T'),
      program: program!.trimEnd(),
    },
  ];
}
