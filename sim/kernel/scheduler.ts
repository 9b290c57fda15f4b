import { EventQueue } from './event-queue.ts';

/** Something that happens at a given time. */
export interface Task {
  run(): void;
}

/**
 * A process that is asked for its next deadline before each step. A test may call a protocol
 * directly, so such a deadline can change without the scheduler's knowledge.
 */
export interface Sleeper {
  /** In true time; Infinity: it has no deadline, or cannot run. */
  readonly wakeAtUs: number;
  wake(): void;
}

/**
 * True time, and all that is due in it. Every simulated world runs on one. At one moment, tasks run
 * in the order in which they were added, and sleepers wake after them.
 */
export class Scheduler {
  readonly #later = new EventQueue<Task>();
  /** Tasks that were due when they were added. A third of all are, and they need no heap. */
  readonly #due: Task[] = [];
  #nextDue = 0;
  #dueUs = 0;
  #nowUs = 0;
  readonly #sleepers: (() => Iterable<Sleeper>) | null;

  constructor(sleepers: (() => Iterable<Sleeper>) | null = null) {
    this.#sleepers = sleepers;
  }

  get nowUs(): number {
    return this.#nowUs;
  }

  /** When the next task or sleeper is due, but not before now; Infinity: never. */
  get nextUs(): number {
    const sleeperUs = this.#sleepers === null ? Infinity : this.#firstSleeper()?.wakeAtUs;
    return Math.max(this.#nowUs, Math.min(this.#taskUs, sleeperUs ?? Infinity));
  }

  /** @param atUs Whole microseconds, now or later. */
  at(atUs: number, task: Task): void {
    if (atUs === this.#nowUs && (this.#due.length === 0 || this.#dueUs === atUs)) {
      this.#dueUs = atUs;
      this.#due.push(task);
    } else this.#later.push(atUs, task);
  }

  after(delayUs: number, run: () => void): void {
    this.at(this.#nowUs + delayUs, { run });
  }

  /** Lets time pass, and runs nothing. What is due meanwhile will run late. */
  skipTo(untilUs: number): void {
    if (untilUs > this.#nowUs) this.#nowUs = untilUs;
  }

  /** Runs the next task or sleeper if it is due by `untilUs`. @returns Whether there was one. */
  step(untilUs: number): boolean {
    const taskUs = this.#taskUs;
    const sleeper = this.#sleepers === null ? null : this.#firstSleeper();
    if (sleeper !== null && sleeper.wakeAtUs < taskUs) {
      if (sleeper.wakeAtUs > untilUs) return false;
      this.skipTo(sleeper.wakeAtUs);
      sleeper.wake();
    } else {
      if (taskUs > untilUs || taskUs === Infinity) return false;
      this.skipTo(taskUs);
      this.#takeTask().run();
    }
    return true;
  }

  /** Runs all tasks that are due, and then wakes each sleeper that is due, once. */
  runDue(): void {
    while (this.#taskUs <= this.#nowUs) this.#takeTask().run();
    for (const sleeper of this.#sleepers?.() ?? [])
      if (sleeper.wakeAtUs <= this.#nowUs) sleeper.wake();
  }

  get #taskUs(): number {
    const { nextUs } = this.#later;
    return this.#due.length > 0 && this.#dueUs < nextUs ? this.#dueUs : nextUs;
  }

  /** What the heap has for the same moment was added before that moment, so it goes first. */
  #takeTask(): Task {
    const due = this.#due;
    if (due.length === 0 || this.#later.nextUs <= this.#dueUs) return this.#later.pop();
    const task = due[this.#nextDue++]!;
    if (this.#nextDue === due.length) for (; this.#nextDue > 0; this.#nextDue -= 1) due.pop();
    return task;
  }

  #firstSleeper(): Sleeper | null {
    let first: Sleeper | null = null;
    let firstUs = Infinity;
    for (const sleeper of this.#sleepers!()) {
      const { wakeAtUs } = sleeper;
      if (wakeAtUs >= firstUs) continue;
      first = sleeper;
      firstUs = wakeAtUs;
    }
    return first;
  }
}
