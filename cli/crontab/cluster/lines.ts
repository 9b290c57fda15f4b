import type { AgentNode } from '../../../src/admin/agent-node.ts';
import { messageOf } from '../../../src/common/call-safely.ts';
import { LineSchedule, type LineSettings } from './line-schedule.ts';
import type { TableLine } from './table.ts';

/** Beginning a schedule takes up to a millisecond, and the node must renew its leases meanwhile. */
const STARTS_PER_TURN = 20;
/** When a line that the node has refused is tried again. */
const RETRY_MS = 5_000;

type LineJob = ConstructorParameters<typeof LineSchedule>[3];

/** Keeps a schedule for each line that this machine should run. */
export class Lines {
  /** Why the node has refused a line, by its name. */
  readonly refused = new Map<string, string>();
  readonly #on: Pick<AgentNode, 'jobs' | 'backend'>;
  readonly #job: LineJob;
  /** The latest schedule of each line. It may wait for the run of an earlier one. */
  readonly #schedules = new Map<string, LineSchedule>();
  /** All schedules that have not ended, including replaced ones that still have a run. */
  readonly #all = new Set<LineSchedule>();
  #wanted: ReadonlyMap<string, TableLine> = new Map();
  #settings: LineSettings | null = null;
  readonly #toStart = new Set<string>();
  #isStartDue = false;

  constructor(on: Pick<AgentNode, 'jobs' | 'backend'>, job: LineJob) {
    this.#on = on;
    this.#job = job;
  }

  /** Whether a line that was given up or edited still has its run here. */
  get isFinishing(): boolean {
    return this.#all.values().some(({ isRetired }) => isRetired);
  }

  /** The lines that this machine has a schedule for. */
  get names(): readonly string[] {
    return [...this.#schedules.keys()];
  }

  has(name: string): boolean {
    return this.#schedules.has(name);
  }

  /** From now on, only these lines begin runs, and only in these forms. */
  set(lines: readonly TableLine[], settings: LineSettings): void {
    this.#wanted = new Map(lines.map((line) => [line.name, line]));
    this.#settings = settings;
    this.refused.clear();
    for (const [name, schedule] of this.#schedules) {
      const line = this.#wanted.get(name);
      const { cron, timeZone } = schedule.line;
      if (line?.cron === cron && line.timeZone === timeZone) schedule.line = line;
      else schedule.retire();
    }
    for (const name of this.#wanted.keys()) if (!this.#isKept(name)) this.#toStart.add(name);
    this.#startSome();
  }

  /** Gives all lines up. @param how See `LineSchedule`. @returns Resolves when they have ended. */
  async end(how: 'retire' | 'finish' | 'stop'): Promise<void> {
    this.#wanted = new Map();
    this.refused.clear();
    const all = [...this.#all];
    for (const schedule of all) schedule[how]();
    await Promise.allSettled(all.map(({ ended }) => ended));
  }

  #isKept(name: string): boolean {
    return this.#schedules.get(name)?.isRetired === false;
  }

  #startSome(): void {
    for (const name of this.#toStart.values().take(STARTS_PER_TURN)) {
      this.#toStart.delete(name);
      const line = this.#wanted.get(name);
      if (line !== undefined && !this.#isKept(name)) void this.#keep(line);
    }
    if (this.#toStart.size > 0) this.#startSoon();
  }

  #startSoon(): void {
    if (this.#isStartDue || this.#on.backend.closing.signal.aborted) return;
    this.#isStartDue = true;
    this.#on.backend.setTimer(1, () => {
      this.#isStartDue = false;
      this.#startSome();
    });
  }

  async #keep(line: TableLine): Promise<void> {
    const { name } = line;
    const after = this.#schedules.get(name)?.ended.catch(() => {});
    const schedule = new LineSchedule(this.#on, line, this.#settings!, this.#job, after);
    this.#schedules.set(name, schedule);
    this.#all.add(schedule);
    this.refused.delete(name);
    const refusal = await schedule.ended.then(() => null, messageOf);
    this.#all.delete(schedule);
    if (this.#schedules.get(name) !== schedule) return;
    this.#schedules.delete(name);
    if (refusal === null || !this.#wanted.has(name)) return;
    this.refused.set(name, refusal);
    this.#on.backend.setTimer(RETRY_MS, () => {
      this.#toStart.add(name);
      this.#startSoon();
    });
  }
}
