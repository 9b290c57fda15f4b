import { ms } from '../../common/clocks.ts';
import { hash32 } from '../../common/hash.ts';
import { isRunning } from '../../common/member.ts';
import { FIRST_VOTERS_MS } from '../../common/replicas.ts';
import { BLOCKED_TAG, JOBS_TAG } from '../../common/tags/reserved-tags.ts';
import type { Warn } from '../../common/warnings/warnings.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { itemText, rowOf } from '../../exchange/job-list/rows.ts';
import { type JobProblem, digestIn } from '../../exchange/job-list/jobs-tag.ts';
import type { JobList } from '../leadership/job-list.ts';
import { awaitsFirstCluster } from './quorum-watch.ts';
import { decodeRecord, surveySchedules } from './schedule/schedule-record.ts';
import type { Pending, ScheduleStatus } from './schedule/schedule.ts';
import { roughNowMs } from './schedule/voters-time.ts';

const TICK_MS = 1_000;
/** A run is overdue when it has gone on for this long after the next due time. */
export const OVERRUN_MS = 1_000;
/** A due time is missed when it has passed for this long, which is enough for a failover. */
export const missedAfterMs = (leaseMs: number): number => Math.max(10_000, 3 * leaseMs);
/** A schedule that is overdue again and again is reported this often, unless it gets worse. */
const WARN_AGAIN_MS = 600_000;
/** Expressions may differ for this long, as they do during a deploy. */
const DIFFER_MS = 10_000;
const DIFFER_AGAIN_MS = 60_000;

/** A schedule of this node, or of a program that gets its leases from this node. */
export interface WatchedSchedule {
  readonly name: string;
  /** `DueTimes.hash` */
  readonly hash: string;
  readonly isLeader: boolean;
  /** Whether it leads, is not paused, and has had no success since a failed run. */
  readonly isFailing: boolean;
  readonly pending: Pending | null;
  readonly status: Pick<
    ScheduleStatus,
    'cron' | 'timeZone' | 'next' | 'lastSuccess' | 'outcomes'
  > & {
    readonly paused: object | null;
  };
  /** Also gets the warnings about this schedule. */
  readonly warn?: Warn;
}

export interface ProblemSource {
  problems(): readonly JobProblem[];
}

/** What the watch has found out about one schedule. */
export interface ScheduleHealth {
  leader: string | null;
  isOverdue: boolean;
  differs: boolean;
  /** The first due time since the event loop of its leader, another node, has been blocked. */
  blockedDueMs?: number | undefined;
}

interface Delay {
  /** Since when a run is late, on the monotonic clock; Infinity: none is. */
  sinceMs: number;
  /** The longest delay that has ended since the last warning. */
  longestMs: number;
}

interface Notes extends ScheduleHealth {
  /** All lateness without a break. */
  readonly delay: Delay;
  /** That of `dueMs` alone. Between two ticks, one can end and the next begin. */
  readonly ofDue: Delay;
  dueMs?: number | undefined;
  warnedMs: number;
}

const noDelay = (): Delay => ({ sinceMs: Infinity, longestMs: 0 });

function track(delay: Delay, isLate: boolean, nowMs: number): void {
  if (!isLate) delay.longestMs = Math.max(delay.longestMs, nowMs - delay.sinceMs);
  delay.sinceMs = isLate ? Math.min(delay.sinceMs, nowMs) : Infinity;
}

/** The other members whose event loop is blocked in a scheduled run. */
export const blockedMembers = (backend: NodeBackend): string[] =>
  backend
    .members()
    .filter((one) => isRunning(one) && one.tags[BLOCKED_TAG] !== undefined)
    .map(({ name }) => name)
    .filter((name) => name !== backend.settings.name);

/** Notices when work does not get done, warns, and puts it into the node's list. */
export class JobWatch {
  readonly #backend: NodeBackend;
  readonly #list: JobList;
  readonly #schedules = new Map<WatchedSchedule, Notes>();
  readonly #byName = new Map<string, Set<Notes>>();
  readonly #sources = new Set<ProblemSource>();
  #isTicking = false;
  #beginLeftMs: number;
  #problems: readonly JobProblem[] = [];
  #published: string | null = null;
  /** The sum of a hash of each schedule's name and expression. */
  #digest = 0;
  /** The leaders and their digests when the expressions were last compared. */
  #compared = 0;
  #compareMs: number | null = null;

  constructor(backend: NodeBackend, list: JobList) {
    this.#list = list;
    this.#backend = backend;
    this.#beginLeftMs = FIRST_VOTERS_MS + 2 * (backend.settings.replicas?.seedsCacheMs ?? 0);
    backend.events.on('leader', ({ election, leader }) => {
      for (const notes of this.#byName.get(election) ?? []) notes.leader = leader;
    });
  }

  get schedules(): ReadonlyMap<WatchedSchedule, Readonly<ScheduleHealth>> {
    return this.#schedules;
  }

  get problems(): readonly JobProblem[] {
    return this.#problems;
  }

  has(schedule: string): boolean {
    return this.#byName.has(schedule);
  }

  /** @returns A function that ends the watch. */
  addSchedule(schedule: WatchedSchedule): () => void {
    const { name, hash } = schedule;
    const leader = this.#backend.knownLeader(name).name;
    const notes = {
      leader,
      isOverdue: false,
      differs: false,
      delay: noDelay(),
      ofDue: noDelay(),
      warnedMs: -Infinity,
    };
    const namesakes = this.#byName.getOrInsert(name, new Set()).add(notes);
    this.#schedules.set(schedule, notes);
    this.#list.set(rowOf('schedule', name));
    this.#digest += hash32(`${name} ${hash}`);
    this.#tickSoon();
    return () => {
      this.#schedules.delete(schedule);
      namesakes.delete(notes);
      if (namesakes.size === 0) this.#byName.delete(name);
      if (namesakes.size === 0) this.#list.delete('schedule', name);
      this.#digest -= hash32(`${name} ${hash}`);
    };
  }

  /** @returns A function that ends the watch. */
  addSource(source: ProblemSource): () => void {
    this.#sources.add(source);
    this.#tickSoon();
    return () => void this.#sources.delete(source);
  }

  #tickSoon(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.#backend.setTimer(TICK_MS, () => {
      this.#isTicking = false;
      if (this.#backend.closing.signal.aborted) return;
      this.#tick();
      if (this.#schedules.size + this.#sources.size > 0) this.#tickSoon();
    });
  }

  #tick(): void {
    const digest = this.#schedules.size === 0 ? null : (this.#digest % 2 ** 32).toString(36);
    if (digest !== null) {
      if (!this.#mayReplicasBegin()) this.#checkOverdue();
      this.#checkExpressions(digest);
    }
    const problems = [...this.#sources].flatMap((one) => one.problems());
    for (const [{ name }, { leader, isOverdue, differs }] of this.#schedules) {
      if (differs) problems.push({ kind: 'differs', name, count: 1 });
      if (isOverdue && leader === null) problems.push({ kind: 'leaderless', name, count: 1 });
    }
    this.#problems = problems;
    const rows = problems.map(({ kind, name, count, item }) =>
      kind === 'crashing'
        ? rowOf(kind, name, { count, item: itemText(item!) })
        : rowOf(kind, name, { count }),
    );
    this.#list.replace(this, rows);
    if (digest !== this.#published) this.#backend.setSchedulesDigest((this.#published = digest));
  }

  /** Whether new replicas may still be waiting for DNS caches, and so owe no run yet. */
  #mayReplicasBegin(): boolean {
    if (this.#beginLeftMs <= 0) return false;
    const mayBegin = awaitsFirstCluster(this.#backend);
    this.#beginLeftMs = mayBegin ? this.#beginLeftMs - TICK_MS : 0;
    return mayBegin;
  }

  #checkOverdue(): void {
    const backend = this.#backend;
    const monotonicMs = ms(backend.runtime.elapsedUs());
    let missedMs: number | undefined;
    let nowMs: number | undefined;
    const news: [WatchedSchedule, Pending][] = [];
    const blocked = blockedMembers(backend);
    for (const [schedule, notes] of this.#schedules) {
      // A blocked leader cannot warn, so its standbys do.
      notes.blockedDueMs = blocked.includes(notes.leader ?? '')
        ? (notes.blockedDueMs ?? schedule.status.next?.getTime())
        : undefined;
      const { blockedDueMs } = notes;
      const pending =
        blockedDueMs === undefined ? schedule.pending : { dueMs: blockedDueMs, isRunning: true };
      const lateMs = pending === null ? -1 : (nowMs ??= roughNowMs(backend)) - pending.dueMs;
      const { delay, ofDue } = notes;
      if (pending?.dueMs !== notes.dueMs) track(ofDue, false, monotonicMs);
      notes.dueMs = pending?.dueMs;
      // Counted here and not from the due time, because the wall clocks may have jumped.
      for (const one of [delay, ofDue]) track(one, lateMs >= 0, monotonicMs);
      // This may ask another thread, so it waits until a schedule is late.
      if (lateMs >= 0) missedMs ??= missedAfterMs(backend.longestLeaseMs());
      const waitedMs = monotonicMs - delay.sinceMs;
      notes.isOverdue =
        pending?.isRunning === true
          ? lateMs >= OVERRUN_MS
          : missedMs !== undefined && lateMs >= missedMs && waitedMs >= missedMs - TICK_MS;
      if (!notes.isOverdue) continue;
      // A warning about a short delay must not hide a run that hangs soon afterwards.
      const isWorse = [delay, ofDue].some(
        ({ sinceMs, longestMs }) =>
          notes.warnedMs < sinceMs && monotonicMs - sinceMs >= longestMs + missedMs!,
      );
      if (!isWorse && monotonicMs < notes.warnedMs + WARN_AGAIN_MS) continue;
      notes.warnedMs = monotonicMs;
      delay.longestMs = ofDue.longestMs = 0;
      news.push([schedule, pending!]);
    }
    // Without a quorum, a thousand schedules are overdue together. One line says that.
    for (const [i, [{ name: election, warn }, pending]] of news.entries()) {
      const due = new Date(pending.dueMs).toISOString();
      const details = { election, due, isRunning: pending.isRunning, others: 0 };
      warn?.('schedule-overdue', details);
      if (i === 0) backend.events.warn('schedule-overdue', { ...details, others: news.length - 1 });
    }
  }

  /**
   * A leader with this node's digest has the same expressions, and then nothing is sent. Otherwise
   * it may only have other schedules, so its records decide, once after each change.
   */
  #checkExpressions(digest: string): void {
    const backend = this.#backend;
    const digests = new Map(
      backend
        .members()
        .filter(isRunning)
        .map(({ name, tags }) => [name, digestIn(tags[JOBS_TAG])]),
    );
    digests.delete(backend.settings.name); // two programs of one agent may differ too
    let state = 0;
    for (const [{ name, isLeader }, notes] of this.#schedules) {
      const { leader } = notes;
      if (isLeader || (leader !== null && digests.get(leader) === digest)) notes.differs = false;
      else if (leader !== null)
        state += 1 + hash32(`${name} ${digest} ${leader} ${digests.get(leader)}`);
    }
    const nowMs = ms(backend.runtime.elapsedUs());
    if (state === 0) this.#compareMs = null;
    else if (state !== this.#compared)
      this.#compareMs = Math.min(this.#compareMs ?? Infinity, nowMs + DIFFER_MS - TICK_MS / 2);
    this.#compared = state;
    if (this.#compareMs === null || nowMs < this.#compareMs) return;
    this.#compareMs = null;
    this.#compare().catch(() => {}); // the node has closed
  }

  async #compare(): Promise<void> {
    const backend = this.#backend;
    const { elections, isComplete } = await surveySchedules(backend);
    let isSettled = isComplete;
    for (const [schedule, notes] of isComplete ? this.#schedules : []) {
      const { leader = null, record: saved = null } = elections.get(schedule.name) ?? {};
      if (leader === null || schedule.isLeader) continue;
      const record = decodeRecord(new TextDecoder().decode(saved?.value ?? undefined));
      const differs = record !== null && record.hash !== schedule.hash;
      if (differs && !notes.differs) {
        const { cron, timeZone } = schedule.status;
        const theirs = record.source && `'${record.source.cron}' in ${record.source.timeZone}`;
        const ours = `'${cron}' in ${timeZone}`;
        const details = { election: schedule.name, ours, leader, theirs: theirs ?? 'another one' };
        backend.events.warn('schedules-differ', details);
        schedule.warn?.('schedules-differ', details);
      }
      notes.differs = differs;
      isSettled &&= record !== null && !differs;
    }
    if (!isSettled) this.#compareMs ??= ms(backend.runtime.elapsedUs()) + DIFFER_AGAIN_MS;
  }
}
