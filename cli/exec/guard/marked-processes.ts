import { ProcessSet } from './process-set.ts';
import {
  type Process,
  type ProcessId,
  isRunning,
  readEnvironment,
  readProcessFile,
  readStat,
  signal,
} from './process-table.ts';

/** Lists the marks of all locks around a process, with commas between them. */
export const MARKS_VARIABLE = 'BELLWETHER_MARKS';
/** Maximum searches of one kill. Processes of another user cannot be stopped, and may fork on. */
const SEARCHES_MAX = 10;

/**
 * What tells the processes of a command from others in the same session, even after their parent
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
  readonly #mark: Mark;

  constructor(mark: Mark, onSession?: (id: number) => void) {
    super(onSession, mark.session);
    this.#mark = mark;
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
    return session === mark.session && pid !== mark.lockPid && hasMark(pid, String(mark.id));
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

function hasMark(pid: number, id: string): boolean {
  if (/^Max file locks +(\d+)/m.exec(readProcessFile(pid, 'limits'))?.[1] === id) return true;
  return readEnvironment(pid).some(
    (entry) => entry.startsWith(`${MARKS_VARIABLE}=`) && entry.split(/[=,]/).includes(id),
  );
}
