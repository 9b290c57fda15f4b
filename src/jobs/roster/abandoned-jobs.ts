import { ms } from '../../common/clocks.ts';
import { majorityOf } from '../../common/majority.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { JOBS_TAG, ROSTER_TAG, SHARE_TAG } from '../../common/tags/reserved-tags.ts';
import { CRASH_LOOP, lineageOf } from '../../common/restarts.ts';
import type { NodePort } from '../../node/port.ts';
import type { JobWatch } from '../job-watch.ts';
import { type JobProblem, problemsIn } from '../jobs-tag.ts';
import { surveySchedules } from '../schedule/schedule-record.ts';
import { CANDIDATE, CRASHED, REMOVED, rosterOf } from './roster.ts';

/** A candidate that stays for this long has recovered. */
const STEADY_MS = 10_000;
/** How often the voters are asked about jobs that are reported already. */
const ASK_AGAIN_MS = 30_000;
const JOBS_MAX = 100;

/** The latest crash of a job's candidate. */
interface Crash {
  readonly member: Member;
  /** The whole node has gone, and not only its job. */
  readonly isDeath: boolean;
  /** How many crashes in a row have left no candidate. */
  readonly count: number;
  /** The voters of that moment, if this node had no quorum and may have missed a leave. */
  readonly witnesses: readonly Member[];
  /** The voters know of no leader that the tags do not show. */
  isConfirmed: boolean;
  wellSinceMs: number | null;
}

/** Finds the jobs whose last candidate has crashed, and was not stopped on purpose. */
export class AbandonedJobs {
  readonly #port: NodePort;
  readonly #watch: JobWatch;
  /** The running members that have a roster. */
  readonly #listing = new Map<string, Member>();
  readonly #crashes = new Map<string, Crash>();
  #stopWatching: (() => void) | null = null;
  /** Infinite while an answer is awaited. */
  #askedMs = -Infinity;

  constructor(port: NodePort, watch: JobWatch) {
    this.#port = port;
    this.#watch = watch;
    port.events.on('member', ({ member, previous }) => this.#onMember(member, previous === null));
    port.events.on('forgotten', ({ member }) => this.#listing.delete(member.name));
  }

  #onMember(member: Member, isNew: boolean): void {
    for (const [name, crash] of this.#crashes) {
      const wasOnlyCutOff = crash.isDeath && isSame(crash.member, member);
      if (wasOnlyCutOff && member.state !== 'failed') this.#forget(name);
    }
    const before = this.#listing.get(member.name);
    if (before === undefined && !(ROSTER_TAG in member.tags)) return;
    this.#listing.delete(member.name);
    const isReplaced = before !== undefined && !isSame(before, member);
    const [had, has] = [rosterOf(before), rosterOf(member)];
    for (const [name, sign] of had) {
      if (sign !== CANDIDATE || has.get(name) === CRASHED) continue;
      if (isReplaced || member.state === 'failed') this.#note(name, before!, true);
      else if (member.state === 'left' || !has.has(name)) this.#forget(name);
    }
    if (isNew && !isRunning(member)) return; // its news may be very old
    for (const [name, sign] of has) {
      if (sign === had.get(name) && !isReplaced) continue;
      if (sign === CRASHED) this.#note(name, member, false);
      if (sign === REMOVED) this.#forget(name);
    }
    if (isRunning(member) && has.size > 0) this.#listing.set(member.name, member);
  }

  #note(name: string, member: Member, isDeath: boolean): void {
    if (!this.#crashes.has(name) && this.#crashes.size >= JOBS_MAX) return;
    const { count: before = 0, isConfirmed = false } = this.#crashes.get(name) ?? {};
    const count = Math.min(999_999, before + (this.#hasCandidate(name) ? 0 : 1));
    const voters = isDeath && !this.#port.hasQuorum() ? this.#port.voters().voters : [];
    const witnesses = this.#port.members().filter((one) => voters.includes(one.name));
    this.#crashes.set(name, { member, isDeath, count, witnesses, isConfirmed, wellSinceMs: null });
    this.#stopWatching ??= this.#watch.addSource(this);
  }

  #forget(name: string): void {
    if (!this.#crashes.delete(name)) return;
    this.#port.events.clearWarning('job-abandoned', { election: name });
    if (this.#crashes.size > 0) return;
    this.#stopWatching?.();
    this.#stopWatching = null;
  }

  #hasCandidate(name: string): boolean {
    for (const member of this.#listing.values())
      if (rosterOf(member).get(name) === CANDIDATE) return true;
    return false;
  }

  /** Whether a majority of the voters has run all the time, and does not miss the job. */
  #isDenied(job: string, { witnesses }: Crash, running: readonly Member[]): boolean {
    const misses = ({ tags }: Member): boolean =>
      problemsIn(tags[JOBS_TAG]).some(({ kind, name }) => kind === 'abandoned' && name === job);
    const denying = running.filter(
      (now) => witnesses.some((then) => isSame(then, now)) && !misses(now),
    );
    return denying.length >= majorityOf(this.#port.voters().voters.length);
  }

  /** The watch calls this once a second. */
  problems(): readonly JobProblem[] {
    const port = this.#port;
    const nowMs = ms(port.runtime.elapsedUs());
    const self = port.settings.name;
    const running = port.members().filter(isRunning);
    const lineages = new Set(running.map(lineageOf));
    // A thousand members need not all ask the voters, and say the same.
    const isJudge = port.voters().voters.includes(self) || !port.hasQuorum();
    const suspects = new Map<string, Crash>();
    for (const [name, crash] of this.#crashes) {
      const isServed =
        this.#hasCandidate(name) || running.some(({ tags }) => SHARE_TAG + name in tags);
      // A deploy that kills the process may have removed the job.
      const isBack = crash.isDeath && lineages.has(lineageOf(crash.member));
      const isWell = isServed || isBack || this.#isDenied(name, crash, running);
      crash.wellSinceMs = isWell ? (crash.wellSinceMs ?? nowMs) : null;
      if (nowMs - (crash.wellSinceMs ?? nowMs) >= STEADY_MS) this.#forget(name);
      else if (!isJudge && crash.member.name !== self) crash.isConfirmed = false;
      else if (!isServed || crash.count >= CRASH_LOOP) suspects.set(name, crash);
    }
    const confirmed = [...suspects].filter(([, { isConfirmed }]) => isConfirmed);
    const pauseMs = confirmed.length < suspects.size ? 0 : ASK_AGAIN_MS;
    if (suspects.size > 0 && nowMs >= this.#askedMs + pauseMs) {
      this.#askedMs = Infinity;
      this.#confirm([...suspects.keys()]).then(
        () => (this.#askedMs = nowMs),
        () => {}, // the node has closed
      );
    }
    return confirmed.map(([name, { count, member }]) => ({
      kind: 'abandoned',
      name,
      count,
      item: member.name,
    }));
  }

  /** A node of an earlier release lists no jobs, and a tag may have no room for all. */
  async #confirm(names: readonly string[]): Promise<void> {
    const port = this.#port;
    const { elections, isComplete } = await surveySchedules(port);
    for (const election of names) {
      const crash = this.#crashes.get(election);
      if (crash === undefined) continue;
      const { leader = null } = elections.get(election) ?? {};
      const member = port.members().find((one) => one.name === leader && isRunning(one));
      // The lease of the crashed candidate may still be running out.
      const isOther = member !== undefined && (crash.isConfirmed || leader !== crash.member.name);
      if (isOther && !rosterOf(member).has(election)) this.#forget(election);
      else if (leader === null || crash.count >= CRASH_LOOP) {
        crash.isConfirmed = true;
        const details = { election, member: crash.member.name, crashes: crash.count };
        // Otherwise it may be this node that is cut off.
        if (isComplete) port.events.warn('job-abandoned', details);
      }
    }
  }
}

const isSame = (a: Member, b: Member): boolean => a.name === b.name && a.boot === b.boot;
