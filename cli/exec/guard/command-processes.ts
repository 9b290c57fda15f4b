import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /**
   * Start time in clock ticks since boot. Together with `pid`, it identifies one process for good.
   */
  readonly startedAt: number;
}

/**
 * The names of shells, also with a version or a variant: `ksh93`, `zsh-5.9`, `bash-static`, and
 * Yocto's `busybox.nosuid` and `bash.bash`. A login shell begins with a dash.
 */
const SHELL =
  /^-?(busybox|toybox|fish|(a|ba|rba|da|hu|k|mk|ok|ya|z)?sh)(-?\d[\d.]*|-static)?(\.\w+)?$/;

/**
 * Finds and signals all processes of a command that was started in its own session.
 *
 * On Linux these are the processes of that session, and of every session that one of them opened
 * and still waits for (`su`, `sudo`, `setsid --wait`). The process group is not enough, because
 * `timeout` and shells with job control create their own groups. Without /proc, the process group
 * has to do.
 */
export class CommandProcesses {
  readonly #pid: number;
  readonly #sessions: Set<number>;
  /** The result of the last search. Checking these again is cheap, a new search is not. */
  #found: readonly Process[] = [];
  #leftToParents: readonly Process[] = [];
  /** Processes that got SIGTERM, by `pid` and `startedAt`. */
  readonly #asked = new Set<string>();
  readonly #onSession: (id: number) => void;

  /**
   * @param pid The command's first process, which leads the session.
   * @param onSession Gets each further session when it is found, before it is sent a signal.
   */
  constructor(pid: number, onSession: (id: number) => void = () => {}) {
    this.#pid = pid;
    this.#sessions = new Set([pid]);
    this.#onSession = onSession;
  }

  /** Counts the processes of a session that somebody else has found as the command's. */
  addSession(id: number): void {
    this.#sessions.add(id);
  }

  /**
   * Sends SIGTERM so that each process gets it only once. Many programs take a second SIGTERM as a
   * demand to end at once.
   *
   * A program that keeps running after SIGTERM either passes the signal on to its children (npm,
   * tini, sudo) or ends them in its own way (a server with workers). So its children get no signal
   * from us. A shell does neither.
   */
  askToEnd(): void {
    const all = this.#find();
    if (all === null) return signal(-this.#pid, 'SIGTERM');
    const pids = new Set(all.map(({ pid }) => pid));
    this.#leftToParents = all.filter(
      ({ pid, parent }) => pids.has(parent) && !isShell(parent) && !isShell(pid),
    );
    // Parents first: a shell whose child ends before the shell is asked goes on with its next
    // command.
    const asked = all
      .filter((one) => !this.#leftToParents.includes(one))
      .sort((a, b) => a.startedAt - b.startedAt || a.pid - b.pid);
    this.#ask(asked);
  }

  #ask(processes: readonly Process[]): void {
    for (const { pid, startedAt } of processes) {
      this.#asked.add(`${pid} ${startedAt}`);
      signal(pid, 'SIGTERM');
    }
  }

  /**
   * Sends SIGTERM to skipped children whose parent has ended, or with `all` to all of them. Also to
   * processes that were started after `askToEnd` and left behind.
   */
  askOrphans(all: boolean): void {
    const running = this.#leftToParents.filter(isRunning);
    const orphans = running.filter(({ parent }) => all || readProcess(parent) === null);
    this.#leftToParents = running.filter((one) => !orphans.includes(one));
    const ours = new Set(this.#found.map(({ pid }) => pid));
    const late = this.#found.filter(
      (one) =>
        !this.#asked.has(`${one.pid} ${one.startedAt}`) &&
        !ours.has(one.parent) &&
        !running.includes(one) &&
        isRunning(one),
    );
    this.#ask([...orphans, ...late]);
  }

  kill(): void {
    // The search takes time, and finds other sessions only while the processes that opened them
    // exist. So those are stopped first.
    signal(-this.#pid, 'SIGSTOP');
    const groups = new Set(this.#find()?.map(({ group }) => group));
    for (const group of groups.add(this.#pid)) signal(-group, 'SIGKILL');
  }

  /**
   * Whether any process of the command can still act. A zombie cannot, although it can be
   * signalled. In a container whose first process does not reap zombies, we would wait for it in
   * vain.
   */
  isAlive(): boolean {
    if (this.#found.some(isRunning)) return true;
    const all = this.#find();
    if (all !== null && all.length > 0) return true;
    try {
      process.kill(-this.#pid, 0);
      // A zombie is left, or a running process that /proc hides, as `hidepid` can.
      if (isGroupShown(this.#pid)) return false;
      return process.kill(-this.#pid, 0); // throws if the zombie was reaped during the search
    } catch (error) {
      // The process belongs to another user, and /proc may hide it.
      return (error as NodeJS.ErrnoException).code === 'EPERM';
    }
  }

  /** Returns null if /proc does not show the processes of this system. */
  #find(): readonly Process[] | null {
    const all = readProcesses();
    if (all === null) return null;
    for (let before = 0; before < this.#sessions.size;) {
      before = this.#sessions.size;
      const ours = new Set(
        all.filter(({ session }) => this.#sessions.has(session)).map(({ pid }) => pid),
      );
      for (const { parent, session } of all) {
        if (!ours.has(parent) || this.#sessions.has(session)) continue;
        this.#sessions.add(session);
        this.#onSession(session);
      }
    }
    this.#found = all.filter(({ session }) => this.#sessions.has(session));
    return this.#found;
  }
}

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

/** Kills what a process has started and not reported yet. */
export function killChildrenOf(pid: number): void {
  for (const child of readProcesses() ?? []) if (child.parent === pid) signal(child.pid, 'SIGKILL');
}

/**
 * Finds a command whose process id nobody has told, by the variables that only it was given.
 *
 * @returns Null if no process has them all.
 */
export function findByEnvironment(env: Readonly<Record<string, string>>): CommandProcesses | null {
  const wanted = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const [first, ...others] = (readProcesses() ?? []).filter(({ pid }) => {
    const variables = readEnvironment(pid);
    return wanted.length > 0 && wanted.every((variable) => variables.includes(variable));
  });
  if (first === undefined) return null;
  const processes = new CommandProcesses(first.session);
  for (const { session } of others) processes.addSession(session);
  return processes;
}

function readEnvironment(pid: number): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
  } catch {
    return [];
  }
}

/** Whether /proc shows any process of the group, also if it is a zombie. */
function isGroupShown(group: number): boolean {
  return processIds()?.some((pid) => readStat(pid)?.group === group) === true;
}

function readProcesses(): readonly Process[] | null {
  const pids = processIds();
  return pids && pids.map(readProcess).filter((one) => one !== null);
}

/** Returns null if /proc does not show the processes of this system. */
function processIds(): readonly number[] | null {
  try {
    if (readlinkSync('/proc/self') !== String(process.pid)) return null; // of another container
    return readdirSync('/proc')
      .filter((entry) => /^[0-9]+$/.test(entry))
      .map(Number);
  } catch {
    return null;
  }
}

/** Returns null if the process has ended. */
function readProcess(pid: number): Process | null {
  const found = readStat(pid);
  return found?.hasEnded === false ? found : null;
}

/** Returns null if there is no such process, not even a zombie. */
function readStat(pid: number): (Process & { readonly hasEnded: boolean }) | null {
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  } catch {
    return null;
  }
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
  };
}

const isRunning = ({ pid, startedAt }: Process): boolean =>
  readProcess(pid)?.startedAt === startedAt;

/**
 * Checks the file that runs and the name by which it was called, such as the `sh` of a script's
 * first line. The process name would be that of the script.
 */
function isShell(pid: number): boolean {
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
