import { ProcessSet } from './process-set.ts';
import {
  type Process,
  type ProcessId,
  isRunning,
  readEnvironment,
  readProcess,
  readProcessFile,
  readProcesses,
  readStat,
  signal,
} from './process-table.ts';

/** Lists the marks of all locks around a process, with commas between them. */
export const MARKS_VARIABLE = 'BELLWETHER_MARKS';
/** Maximum searches of one kill. Processes of another user cannot be stopped, and may fork on. */
const SEARCHES_MAX = 10;
/** Time between two searches for daemons. A younger one counts as part of the command. */
const SURVEY_MS = 500;

/**
 * Distinguishes the processes of a command from others in its session, even after their parent
 * has ended. They inherit `id` in two ways:
 *
 * - As their soft limit of file locks, which Linux shows to everybody and does not enforce. It
 *   outlasts `env -i`, a new process title and the closing of descriptors.
 * - In `MARKS_VARIABLE`, which needs no `prlimit` and outlasts a nested `lock`.
 */
export interface Mark {
  readonly id: number;
  readonly session: number;
  /** `lock` has the limit too, in order to pass it on. */
  readonly lockPid: number;
}

/**
 * The processes of a command that shares its session and group with its caller. Each is signalled
 * by itself, so that the caller and the rest of a pipeline never are.
 */
export class MarkedProcesses extends ProcessSet {
  /** Null until the command has started. */
  first: ProcessId | null = null;
  /**
   * Set if the command has not ended by itself. A signal to the job may then have killed the parent
   * of a process in another session, as under `su -c`, so the marks count there too.
   */
  isCutShort = false;
  readonly #mark: Mark;
  /** Our id, and those of nested locks, which replace the limit. */
  readonly #ids: Set<string>;
  /** Sessions that had lost their parent while the command ran. As under `exec`, they may stay. */
  readonly #daemons = new Set<number>();
  #surveyedMs = -Infinity;
  #wasStopped = false;

  constructor(mark: Mark, onSession?: (id: number) => void) {
    super(onSession, mark.session);
    this.#mark = mark;
    this.#ids = new Set([String(mark.id)]);
  }

  /** The guard calls this at each check while the command runs and `lock` is not suspended. */
  watch(nowMs: number): void {
    // nano suspends itself by SIGSTOP to its group. `lock` must wake to leave its lease to the guard.
    // Two checks in a row, because its message that it has done so may still be unread.
    const { lockPid } = this.#mark;
    const isStopped = readProcess(lockPid)?.isStopped === true && this.#isCommandStopped();
    if (isStopped && this.#wasStopped) signal(lockPid, 'SIGCONT');
    this.#wasStopped = isStopped && !this.#wasStopped;
    if (this.first === null || nowMs < this.#surveyedMs + SURVEY_MS) return;
    this.#surveyedMs = nowMs;
    this.#noteDaemons(this.first);
  }

  /** The command can stop `lock` before that has reported its start. */
  #isCommandStopped(): boolean {
    const processes = this.first === null ? this.list() : [readProcess(this.first.pid)];
    return processes.some((one) => one?.isStopped);
  }

  #noteDaemons(first: ProcessId): void {
    const newer = (readProcesses() ?? []).filter(({ startedAt }) => startedAt >= first.startedAt);
    const known = newer.filter((one) => this.isKnown(one));
    const attached = new Set(known);
    for (const { pid, session } of attached)
      for (const one of newer)
        if (one.parent === pid || (one.session === session && session !== this.#mark.session))
          attached.add(one);
    if (!isRunning(first)) return; // its end may have orphaned them just now
    this.#daemons.clear();
    for (const one of newer) if (!attached.has(one)) this.#daemons.add(one.session);
  }

  kill(): void {
    // All are stopped first, so that none forks unseen, or acts on the end of another.
    const stopped = new Set<number>();
    const stop = (processes: readonly Process[]): boolean => {
      const others = processes.filter(({ pid }) => !stopped.has(pid));
      for (const { pid } of others) {
        signal(pid, 'SIGSTOP');
        stopped.add(pid);
      }
      return others.length > 0;
    };
    stop(this.found.filter(isRunning));
    for (let count = 0; count < SEARCHES_MAX; count += 1) if (!stop(this.list())) break;
    if (this.#isFirstHidden()) stopped.add(this.first!.pid);
    for (const pid of stopped) signal(pid, 'SIGKILL');
  }

  isAlive(): boolean {
    if (this.found.some(isRunning) || this.#isFirstHidden()) return true;
    // One search misses both a process that forks and ends meanwhile, and its child.
    return [1, 2].some(() => this.list().length > 0);
  }

  override askToEnd(): void {
    if (this.#isFirstHidden()) this.askWithoutSearch();
    super.askToEnd();
  }

  list(): readonly Process[] {
    return this.find() ?? [];
  }

  protected askWithoutSearch(): void {
    if (this.first !== null) signal(this.first.pid, 'SIGTERM');
  }

  protected override isKnown({ pid, startedAt, session }: Process): boolean {
    const isSame = (other: ProcessId | null): boolean =>
      other?.pid === pid && other.startedAt === startedAt;
    if (isSame(this.first) || this.found.some(isSame)) return true;
    const mark = this.#mark;
    const isInReach = session === mark.session || (this.isCutShort && !this.#daemons.has(session));
    const isOlder = startedAt < (this.first?.startedAt ?? 0);
    return isInReach && !isOlder && pid !== mark.lockPid && this.#hasMark(pid);
  }

  #hasMark(pid: number): boolean {
    const variable = readEnvironment(pid).find((entry) => entry.startsWith(`${MARKS_VARIABLE}=`));
    const ids = variable?.split(/[=,]/) ?? [];
    const ours = ids.indexOf(String(this.#mark.id));
    if (ours >= 0) for (const inner of ids.slice(ours)) this.#ids.add(inner);
    const limit = /^Max file locks +(\d+)/m.exec(readProcessFile(pid, 'limits'))?.[1];
    return ours >= 0 || (limit !== undefined && this.#ids.has(limit));
  }

  /** With `hidepid`, /proc does not show a program such as `sudo`. */
  #isFirstHidden(): boolean {
    if (this.first === null || readStat(this.first.pid) !== null) return false;
    try {
      return process.kill(this.first.pid, 0);
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EPERM';
    }
  }
}
