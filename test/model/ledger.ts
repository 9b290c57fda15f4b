/**
 * What docs/guides/schedules.md promises, as a ledger: each due time and each accepted request
 * opens an entry, and exactly one outcome closes it. It sees only what a user sees, and imports
 * nothing from the product.
 */

export interface Rules {
  guarantee: 'at-least-once' | 'at-most-once';
  retries: number;
}

interface Run {
  due: Date;
  manual: boolean;
}

interface Outcome extends Run {
  through?: Date;
  attempt: number;
  outcome: string;
  reason?: string | null;
}

/** `maybe`: a call is under way, or has raced with what it is about. */
type Known = 'no' | 'maybe' | 'yes';
/** Resolves to whether the call was accepted. */
type Call = () => Promise<boolean>;

/** A leader stores an outcome, and reads a request, within this time. */
const LAG_MS = 500;
const OPEN = { isOpen: true, begun: 0, failures: 0, awaitsRetry: false, mayRepeat: false };
const newEntry = () => ({ ...OPEN, rerun: 'no' as Known, askedMs: 0, seenMs: 0, failedAttempt: 0 });

export class Ledger {
  readonly faults: string[] = [];
  readonly #rules: Rules;
  readonly #nowMs: () => number;
  /** By `due`. That of a request to run now is known only when it is taken up. */
  readonly #entries = new Map<number, ReturnType<typeof newEntry>>();
  readonly #requests = { asked: 0, taken: 0, owed: 0 };
  readonly #cancels = { confirmed: 0, seen: 0, owed: 0 };
  readonly #dueInPause = new Set<number>();
  #latestDueMs = 0;
  #pause: Known = 'no';
  #pausedUntilMs = 0;
  #kills = 0;
  #removedMs = 0;

  constructor(rules: Rules, nowMs: () => number) {
    this.#rules = rules;
    this.#nowMs = nowMs;
  }

  due(dueMs: number) {
    this.#entries.set(dueMs, newEntry());
    if (this.#pause === 'yes') this.#dueInPause.add(dueMs);
    this.#latestDueMs = dueMs;
  }

  async pause(call: Call) {
    if (this.#pause === 'no') this.#pause = 'maybe';
    this.#pausedUntilMs = Infinity;
    if (await call()) this.#pause = 'yes';
  }

  async resume(call: Call) {
    this.#pause = 'maybe';
    if (!(await call())) return;
    this.#pause = 'no';
    this.#pausedUntilMs = Math.min(this.#pausedUntilMs, this.#nowMs());
  }

  async run(call: Call) {
    const { taken } = this.#requests;
    this.#requests.asked += 1;
    if (await call()) this.#requests.owed = taken + 1;
  }

  async rerun(dueMs: number, call: Call) {
    const entry = this.#entries.get(dueMs)!;
    const { seenMs, rerun, isOpen } = entry;
    entry.askedMs = Infinity;
    const isAccepted = await call();
    entry.askedMs = this.#nowMs();
    if (!isAccepted) return;
    if (entry.seenMs === seenMs) entry.rerun = 'yes';
    else if (isOpen || rerun !== 'no') entry.rerun = 'maybe';
  }

  async cancel(call: Call) {
    const { seen } = this.#cancels;
    if (!(await call())) return;
    this.#cancels.confirmed += 1;
    this.#cancels.owed = seen + 1;
  }

  async remove(call: Call) {
    if (await call()) this.#removedMs = this.#nowMs();
  }

  killed() {
    this.#kills += 1;
    for (const entry of this.#entries.values())
      entry.mayRepeat ||= !entry.isOpen && this.#nowMs() - entry.seenMs < LAG_MS;
  }

  began(run: Run) {
    const entry = this.#entryOf(run);
    this.#check(entry.isOpen || entry.mayRepeat, run, 'began after it had ended');
    if (entry.begun > 0) this.#check(!this.#isAtMostOnce, run, 'began twice');
    if (entry.awaitsRetry || (entry.begun === 0 && !run.manual))
      this.#check(this.#pause !== 'yes', run, 'began in a pause');
    this.#check(run.manual || !this.#dueInPause.has(run.due.getTime()), run, 'was caught up');
    Object.assign(entry, { isOpen: true, begun: entry.begun + 1, awaitsRetry: false, rerun: 'no' });
  }

  reported(event: Outcome) {
    this.#reportedOne(event);
    const { due, through } = event;
    if (through === undefined) return;
    for (const ms of this.#entries.keys())
      if (ms % 1_000 === 0 && ms > due.getTime() && ms < through.getTime())
        this.#reportedOne({ ...event, due: new Date(ms) });
    this.#reportedOne({ ...event, due: through });
  }

  #reportedOne(event: Outcome) {
    const { outcome, reason } = event;
    if (outcome === 'interrupted' && reason !== 'cancelled') return this.#interrupted(event);
    // A node that has missed a removal reports earlier due times again, but must not begin them.
    const isInDoubt = reason === (this.#isAtMostOnce ? 'at-most-once' : 'removed');
    if (isInDoubt && !event.manual && event.due.getTime() < this.#removedMs) return;
    const entry = this.#entryOf(event);
    if (reason === 'cancelled') this.#cancels.seen += 1;
    if (outcome === 'failed' && (entry.failures += 1) <= this.#rules.retries) {
      entry.awaitsRetry = true;
      entry.failedAttempt = event.attempt;
      return;
    }
    const [dueMs, isWaiting] = [event.due.getTime(), entry.begun === 0 && !event.manual];
    const isChosen: Record<string, boolean> = {
      superseded: entry.awaitsRetry || (isWaiting && dueMs < this.#latestDueMs),
      paused: (entry.awaitsRetry || isWaiting) && dueMs <= this.#pausedUntilMs,
      'at-most-once': this.#isAtMostOnce && (entry.begun > 0 || this.#kills > 0),
      'given-up': this.#kills >= 3,
      cancelled: true, // `close` counts these
    };
    if (outcome === 'skipped')
      this.#check(isChosen[reason!] ?? false, event, `was skipped as ${reason}`);
    this.#check(entry.isOpen || entry.mayRepeat, event, 'ended twice');
    entry.isOpen = false;
    if (entry.rerun !== 'yes') return;
    if (outcome === 'done' && this.#isAtMostOnce)
      entry.rerun = this.#nowMs() - entry.askedMs < LAG_MS ? 'maybe' : 'no';
    else if (entry.begun === 0 && event.manual) entry.rerun = 'no';
  }

  /** A failure does not count if its leader was killed before it had stored it. */
  #interrupted({ due, attempt }: Outcome) {
    const entry = this.#entries.get(due.getTime());
    if (this.#kills > 0 && entry?.awaitsRetry && entry.failedAttempt === attempt)
      Object.assign(entry, { failures: entry.failures - 1, awaitsRetry: false });
  }

  /** To be called when the cluster has been healthy and without a pause for a while. */
  close() {
    for (const [dueMs, { isOpen, rerun }] of this.#entries) {
      this.#check(!isOpen, { due: new Date(dueMs) }, 'never ended');
      this.#check(rerun !== 'yes', { due: new Date(dueMs) }, 'was asked for in vain');
    }
    const [requests, cancels] = [this.#requests, this.#cancels];
    if (requests.taken < requests.owed) this.faults.push('a request never ran');
    if (requests.taken > requests.asked) this.faults.push('a manual run had no request');
    if (cancels.seen < cancels.owed) this.faults.push('cancelRun said true in vain');
    if (cancels.seen > cancels.confirmed) this.faults.push('a run was cancelled without a word');
  }

  get #isAtMostOnce() {
    return this.#rules.guarantee === 'at-most-once';
  }

  /** Opens the entry if this is the first that is heard of a request. */
  #entryOf({ due, manual }: Run) {
    const dueMs = due.getTime();
    if (!this.#entries.has(dueMs)) {
      this.#check(manual, { due }, 'is not due');
      this.#requests.taken += 1;
      this.#entries.set(dueMs, newEntry());
    }
    const entry = this.#entries.get(dueMs)!;
    if (manual && !entry.isOpen && (entry.rerun !== 'no' || entry.askedMs === Infinity))
      Object.assign(entry, OPEN, { rerun: 'no' });
    entry.seenMs = this.#nowMs();
    return entry;
  }

  #check(isRight: boolean, { due }: Pick<Run, 'due'>, fault: string) {
    if (!isRight) this.faults.push(`${due.toISOString().slice(11, 23)} ${fault}`);
  }
}
