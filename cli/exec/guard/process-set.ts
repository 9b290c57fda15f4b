import {
  type Process,
  findProcess,
  isRunning,
  isShell,
  listProcesses,
  signal,
} from './process-table.ts';

/** All processes of one command, and the order in which they are asked to end. */
export abstract class ProcessSet {
  /** The result of the last search. Checking these again is cheap, a new search is not. */
  protected found: readonly Process[] = [];
  /** Sessions whose processes all belong to the command. */
  readonly #sessions = new Set<number>();
  #leftToParents: readonly Process[] = [];
  /** Processes that got SIGTERM, by `pid` and `startedAt`. */
  readonly #asked = new Set<string>();
  readonly #onSession: (id: number) => void;
  readonly #sharedSession: number | undefined;

  /**
   * @param onSession Gets each further session when it is found, before it is sent a signal.
   * @param sharedSession A session that also has processes of others.
   */
  constructor(onSession: (id: number) => void = () => {}, sharedSession?: number) {
    this.#onSession = onSession;
    this.#sharedSession = sharedSession;
  }

  abstract kill(): void;

  /**
   * Whether any process of the command can still act. A zombie cannot, although it can be
   * signalled. In a container whose first process does not reap zombies, we would wait for it in
   * vain.
   */
  abstract isAlive(): boolean;

  /** Sends SIGTERM as well as is possible without a list of the processes. */
  protected abstract askWithoutSearch(): void;

  /** Whether a process belongs to the command, whatever its parent and its session are. */
  protected isKnown(_process: Process, _all: readonly Process[]): boolean {
    return false;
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
    const all = this.find();
    if (all === null) return this.askWithoutSearch();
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
    const orphans = running.filter(({ parent }) => all || findProcess(parent) === null);
    this.#leftToParents = running.filter((one) => !orphans.includes(one));
    const ours = new Set(this.found.map(({ pid }) => pid));
    const late = this.found.filter(
      (one) =>
        !this.#asked.has(`${one.pid} ${one.startedAt}`) &&
        !ours.has(one.parent) &&
        !running.includes(one) &&
        isRunning(one),
    );
    this.#ask([...orphans, ...late]);
  }

  /** Returns null if neither /proc nor `ps` shows the processes of this system. */
  protected find(): readonly Process[] | null {
    const all = listProcesses();
    if (all === null) return null;
    const ours = new Set(all.filter((one) => this.isKnown(one, all)).map(({ pid }) => pid));
    for (let before = -1; before < ours.size + this.#sessions.size;) {
      before = ours.size + this.#sessions.size;
      for (const { pid, parent, session } of all) {
        if (!ours.has(pid) && !ours.has(parent) && !this.#sessions.has(session)) continue;
        ours.add(pid);
        if (session === this.#sharedSession || this.#sessions.has(session)) continue;
        this.#sessions.add(session);
        this.#onSession(session);
      }
    }
    this.found = all.filter(({ pid }) => ours.has(pid));
    return this.found;
  }
}
