import { fc, test } from '@fast-check/vitest';
import { expect, it } from 'vitest';
import { RECORD_MAX } from '../../../src/election/messages.ts';
import { DueTimes } from '../../../src/api/jobs/schedule/cron/due-times.ts';
import {
  type Controls,
  NO_CONTROLS,
  REASON_BYTES,
  decodeControls,
  encodeControls,
  isActive,
  isManualRun,
  manualDue,
} from '../../../src/api/jobs/schedule/controls/schedule-controls.ts';
import {
  type OpenRun,
  type RunId,
  decodeRecord,
  encodeRecord,
} from '../../../src/api/jobs/schedule/schedule-record.ts';
import {
  type Report,
  type RunStep,
  type SaveStep,
  type StepSettings,
  isToCancel,
  nextStep,
  stepAtEnd,
  stepAtStop,
  stepInsteadOfRun,
} from '../../../src/api/jobs/schedule/schedule-steps.ts';

const START_MS = Date.parse('2026-03-02T12:00:01Z');
const times = new DueTimes('*/10 * * * * *', 'UTC');
// Reading the expression would take most of the tests' time.
times.next = (afterMs) => (Math.floor(afterMs / 10_000) + 1) * 10_000;
const kindOf = (run: RunId) => (run.isRerun ? 'rerun' : isManualRun(run) ? 'now' : 'regular');
const keyOf = (run: RunId) => `${kindOf(run)} ${run.dueMs}`;

/** The voters' two saved values, and a leader that knows only what it has read from them. */
class Model {
  nowMs = START_MS;
  /** What happened, in order. */
  readonly log: (
    | { is: 'asked' | 'cancelled'; run: RunId }
    | { is: 'begun'; run: OpenRun; atMs: number; isPaused: boolean }
    | { is: 'reported'; run: Report }
  )[] = [];
  areControlsInDoubt = false;
  #record = '';
  #controls = '';
  /** The record of this step is saved, and its job has not begun. */
  #saved: { step: RunStep; isStillHeld: boolean } | null = null;
  #running: { run: OpenRun; hasTimedOut: boolean } | null = null;
  readonly #settings: StepSettings;

  constructor(settings: Partial<StepSettings>) {
    const defaults = { guarantee: 'at-least-once', maxLateMs: Infinity, retries: 0 } as const;
    this.#settings = { name: 'job', times, ...defaults, ...settings };
  }

  get record() {
    return decodeRecord(this.#record);
  }

  get controls() {
    return decodeControls(this.#controls);
  }

  get begun() {
    return this.log.filter((entry) => entry.is === 'begun');
  }

  /** Takes one step. @returns False if the leader waits for time, or for its job. */
  step(): boolean {
    const { record, nowMs } = this;
    if (this.#running !== null) {
      if (!isToCancel(this.#running.run, this.controls)) return false;
      this.#stop('cancelled');
      return true;
    }
    if (this.#saved !== null) return this.#begin(this.#saved);
    const controls = { ...this.controls, mayBeLost: this.areControlsInDoubt };
    const time = { nowMs, isAgreed: true, source: 'voters' } as const;
    const waitedMs = nowMs - START_MS;
    const state = { record, mayBeLost: false, controls, time, waitedMs, manualMs: 0 };
    const step = nextStep(state, this.#settings);
    if (step.type === 'wait') return false;
    if (step.type === 'change-controls') this.#change(step.change);
    else this.#save(step);
    if (step.type === 'run') this.#saved = { step, isStillHeld: true };
    return true;
  }

  settle(): void {
    for (let steps = 0; this.step(); steps += 1) expect(steps).toBeLessThan(20);
  }

  end(outcome: 'done' | 'failed' | 'interrupted' = 'done'): void {
    if (this.#running === null) return;
    const { run, hasTimedOut } = this.#running;
    this.#running = null;
    const ending = hasTimedOut || run.isCancelled ? 'stopped' : outcome;
    const { record, controls, nowMs } = this;
    this.#save(stepAtEnd({ ...this.#settings, record: record!, controls, nowMs }, run, ending));
  }

  timeOut(): void {
    if (this.#running === null || this.#running.hasTimedOut || this.#running.run.isCancelled)
      return;
    this.#stop('timeout');
    this.#running.hasTimedOut = true;
  }

  crash(): void {
    this.#saved = this.#running = null;
  }

  runNow(): void {
    const dueMs = this.controls.requestMs ?? manualDue((this.nowMs += 2));
    this.log.push({ is: 'asked', run: { dueMs } });
    this.#change({ requestMs: dueMs });
  }

  rerun(dueTimesAgo: number): void {
    const dueMs = (Math.floor(this.nowMs / 10_000) - dueTimesAgo) * 10_000;
    if ((this.controls.rerunMs ?? dueMs) !== dueMs) return;
    this.log.push({ is: 'asked', run: { dueMs, isRerun: true } });
    this.#change({ rerunMs: dueMs });
  }

  cancel(): void {
    const open = this.record?.open;
    if (!open) return;
    this.log.push({ is: 'cancelled', run: open });
    this.#change({ cancelMs: open.dueMs });
  }

  pause(forMs: number | null): void {
    const untilMs = forMs && this.nowMs + forMs;
    this.#change({ pause: { sinceMs: this.nowMs, untilMs, isResumed: false, reason: null } });
  }

  resume(): void {
    const { pause } = this.controls;
    if (isActive(pause, this.nowMs))
      this.#change({ pause: { ...pause, untilMs: this.nowMs, isResumed: true } });
  }

  /** Lets all work end. */
  drain(): void {
    this.resume();
    for (let i = 0; i < 8; i += 1) {
      this.settle();
      this.end();
      this.nowMs += 2_000;
    }
  }

  #begin({ step, isStillHeld }: { step: RunStep; isStillHeld: boolean }): true {
    const { nowMs: atMs } = this;
    const instead = stepInsteadOfRun(step, isStillHeld, atMs, this.#settings);
    this.#saved = null;
    if (instead !== null) this.#save(instead);
    else {
      this.#running = { run: step.run, hasTimedOut: false };
      const isPaused = isActive(this.controls.pause, atMs);
      this.log.push({ is: 'begun', run: step.run, atMs, isPaused });
    }
    return true;
  }

  #stop(why: 'timeout' | 'cancelled'): void {
    const step = stepAtStop(this.record!, this.#running!.run, why, this.#running!.hasTimedOut);
    this.#running!.run = step.record.open!;
    this.#save(step);
  }

  #save({ record, reports }: SaveStep | RunStep): void {
    for (const run of reports) this.log.push({ is: 'reported', run });
    this.#record = encodeRecord(record);
  }

  #change(change: Partial<Controls>): void {
    this.#controls = encodeControls({ ...this.controls, ...change });
    this.areControlsInDoubt = false;
    if (this.#saved !== null) this.#saved.isStillHeld = false;
  }
}

const call = (method: keyof Model, ...args: fc.Arbitrary<unknown>[]) =>
  fc.tuple(fc.constant(method), ...args);
const actions = fc.array(
  fc.oneof(
    { weight: 14, arbitrary: call('step') },
    { weight: 3, arbitrary: call('end', fc.constantFrom('done', 'failed', 'interrupted')) },
    { weight: 3, arbitrary: call('nowMs', fc.constantFrom(1, 900, 4_000, 9_000, 25_000)) },
    { weight: 2, arbitrary: call('crash') },
    { weight: 2, arbitrary: call('rerun', fc.nat(1)) },
    call('pause', fc.constantFrom(null, 7_000)),
    ...(['runNow', 'cancel', 'resume', 'timeOut'] as const).map((method) => call(method)),
  ),
  { minLength: 30, maxLength: 150, size: 'max' },
);
const settings = fc.oneof(
  fc.record({ retries: fc.nat(2), maxLateMs: fc.constantFrom(Infinity, 3_000) }),
  fc.constant({ guarantee: 'at-most-once' } as const),
);

function holds(title: string, check: (model: Model, given: Partial<StepSettings>) => void) {
  test.prop([settings, actions], { seed: 1, numRuns: 100 })(title, (given, list) => {
    const model = new Model(given);
    for (const [method, argument] of list)
      if (method === 'nowMs') model.nowMs += argument;
      else model[method](argument);
    model.drain();
    check(model, given);
  });
}

holds('no run is early, and no regular one begins in a pause or too late', (model, given) => {
  for (const { run, atMs, isPaused } of model.begun) {
    expect(atMs).toBeGreaterThanOrEqual(run.dueMs);
    if (isManualRun(run)) continue;
    if (run.attempts === 1) expect(isPaused).toBe(false);
    expect(atMs - run.dueMs).toBeLessThanOrEqual(given.maxLateMs ?? Infinity);
  }
});

holds('no attempt is begun twice, and under at-most-once no run', (model, { guarantee }) => {
  const attempts = new Map<string, number>();
  const asked = new Map<string, number>();
  for (const entry of model.log) {
    const key = keyOf(entry.run);
    if (entry.is === 'asked' && entry.run.isRerun) asked.set(key, (asked.get(key) ?? 0) + 1);
    if (entry.is !== 'begun') continue;
    if (guarantee === 'at-most-once') expect(entry.run.attempts).toBe(1);
    // Each request for a due time allows its attempts to begin anew.
    if (entry.run.attempts <= (attempts.get(key) ?? (entry.run.isRerun ? Infinity : 0))) {
      expect(asked.get(key) ?? 0).toBeGreaterThan(0);
      asked.set(key, asked.get(key)! - 1);
    }
    attempts.set(key, entry.run.attempts);
  }
});

holds('each request is begun afterwards, or reported as skipped', ({ log, controls }, given) => {
  for (const [i, { is, run }] of log.entries()) {
    if (is !== 'asked') continue;
    const later = log.slice(i + 1).filter((entry) => entry.run.dueMs === run.dueMs);
    const isServed = (entry) =>
      entry.is === 'begun' ||
      entry.run.outcome === 'skipped' ||
      (given.guarantee === 'at-most-once' && entry.run.outcome === 'done');
    expect(later.some(isServed)).toBe(true);
  }
  expect(controls).toMatchObject({ requestMs: null, rerunMs: null, cancelMs: null });
});

holds('each run that began is done, has failed or is reported as dropped', ({ log }) => {
  for (const [i, { is, run }] of log.entries()) {
    if (is !== 'begun') continue;
    const isEnd = (entry) =>
      entry.is === 'reported' &&
      keyOf(entry.run) === keyOf(run) &&
      (entry.run.outcome !== 'interrupted' || entry.run.reason === 'cancelled');
    expect(log.slice(i).some(isEnd)).toBe(true);
  }
});

holds('a cancelled run is not begun again, and no other run is cancelled', ({ log }) => {
  for (const [i, { is, run }] of log.entries()) {
    const same = (entries: typeof log) => entries.filter((one) => keyOf(one.run) === keyOf(run));
    if (is === 'reported' && run.reason === 'cancelled')
      expect(same(log.slice(0, i)).map((one) => one.is)).toContain('cancelled');
    // A due time may be asked for again, and another test shows that it then was.
    if (is === 'cancelled' && !run.isRerun)
      expect(same(log.slice(i)).map((one) => one.is)).not.toContain('begun');
  }
});

holds('each due time is begun or reported, from the first on', (model) => {
  const seen = model.log.filter(({ is }) => is === 'begun' || is === 'reported');
  const untilMs = model.record!.upToMs;
  for (let ms = times.next(START_MS); ms <= untilMs; ms = times.next(ms))
    expect(seen.some(({ run }) => run.dueMs <= ms && ms <= (run.throughMs ?? run.dueMs))).toBe(
      true,
    );
});

test.prop([fc.array(fc.constantFrom(0, 1, 2, 3), { minLength: 30, maxLength: 30 })], { seed: 1 })(
  'the kinds of run take turns while all of them wait, wherever the leader crashes',
  (stepsBeforeCrash) => {
    const model = new Model({});
    model.settle();
    for (const steps of stepsBeforeCrash) {
      model.nowMs += 10_000;
      model.runNow();
      model.rerun(1);
      for (let i = 0; i < steps; i += 1) model.step();
      model.crash();
      model.settle();
      model.end();
    }
    const done = model.log.filter(({ run }) => 'outcome' in run && run.outcome === 'done');
    expect(done.map(({ run }) => kindOf(run)).join(' ')).toBe(
      Array(10).fill('regular rerun now').join(' '),
    );
  },
);

it.each([
  ['at-least-once', ['begun rerun', 'done rerun', 'begun now', 'done now']],
  ['at-most-once', ['skipped rerun', 'skipped now']],
] as const)('requests in controls that may be outdated, under %s', (guarantee, expected) => {
  const model = new Model({ guarantee });
  model.runNow();
  model.rerun(1);
  model.areControlsInDoubt = true;
  model.drain();
  const manual = model.log.filter(({ is, run }) => is !== 'asked' && isManualRun(run));
  expect(manual.map(({ is, run }) => `${run.outcome ?? is} ${kindOf(run)}`)).toEqual(expected);
});

it.each([
  ['another due time waits for them', 1, ['regular 1', 'regular 2', 'rerun 1']],
  ['the same due time replaces them', 0, ['regular 1', 'rerun 1']],
])('with retries ahead, a rerun of %s', (_, dueTimesAgo, expected) => {
  const model = new Model({ retries: 1 });
  model.nowMs += 9_000;
  model.settle();
  model.end('failed');
  model.rerun(dueTimesAgo);
  model.drain();
  const begun = model.begun.map(({ run }) => `${kindOf(run)} ${run.attempts}`);
  expect(begun).toEqual([...expected, 'regular 1']);
});

it('the fullest record fits into a saved value, without its expression', () => {
  const [ms, many] = [Date.parse('2200-01-01T00:00:00Z'), 999_999];
  const run = { dueMs: ms, isRerun: true } as const;
  const record = {
    hash: 'z'.repeat(14),
    upToMs: ms,
    formerMs: ms,
    open: { ...run, attempts: many, crashes: 3, isSilent: true, failures: many, retryMs: ms },
    last: { ...run, attempt: many, outcome: 'interrupted' },
    successMs: ms,
    nextMs: ms,
    cancels: 2 ** 32,
  } as const;
  const text = encodeRecord({ ...record, source: { cron: '1,'.repeat(60), timeZone: 'UTC' } });
  expect(text.length).toBeLessThanOrEqual(RECORD_MAX);
  expect(decodeRecord(text)).toEqual(record);
});

it('the fullest controls fit into a saved value, and are read back', () => {
  const farMs = Date.parse('2200-01-01T00:00:00Z');
  const pause = {
    sinceMs: farMs,
    untilMs: farMs,
    isResumed: true,
    reason: 'x'.repeat(REASON_BYTES),
  };
  const fullest = { requestMs: farMs + 1, rerunMs: farMs, cancelMs: farMs + 2, pause };
  for (const controls of [
    ...[[], [farMs], [farMs + 1], [farMs, farMs + 1]].map((doubted) => ({ ...fullest, doubted })),
    { ...fullest, rerunMs: null, doubted: [] },
    { ...NO_CONTROLS, cancelMs: 0 },
  ]) {
    expect(encodeControls(controls).length).toBeLessThanOrEqual(RECORD_MAX);
    expect(decodeControls(encodeControls(controls))).toEqual(controls);
  }
});
