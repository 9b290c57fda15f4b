import { ms } from '../../../../common/clocks.ts';
import { hash32 } from '../../../../common/hash.ts';
import { type Member, isRunning } from '../../../../common/member.ts';
import { itemText } from '../../../../exchange/job-list/rows.ts';
import { JOBS_TAG, SHARE_TAG } from '../../../../common/tags/reserved-tags.ts';
import { QUICK_MS, SHORT_LIVES } from '../../../../common/restarts.ts';
import type { Campaigns } from '../../../leadership/campaigns.ts';
import type { Lease } from '../../../leadership/lease.ts';
import type { NodeBackend } from '../../../../node/backend.ts';
import { abortsWith, onAbort, waitFor } from '../../../../node/waiting.ts';
import { type JobProblem, itemLabel, problemsIn } from '../../../../exchange/job-list/jobs-tag.ts';
import { roughNowMs } from '../../schedule/voters-time.ts';
import {
  CLEAN,
  type CrashRecord,
  afterTakeover,
  decodeRecord,
  encodeRecord,
  isBlamed,
  isBystander,
  isPrimeSuspect,
  isSuspected,
  restLeftMs,
} from './crash-record.ts';
import { Deaths, LATELY_MS } from './deaths.ts';
import { hasJustThrown } from '../../exceptions.ts';
import { type CrashNote, withNote } from './note.ts';
import { type EarlierStarts, noteStart } from './restarts.ts';
import { stopRequests } from '../../stop-requests.ts';
import { Suspects } from './suspects.ts';

/** A job begins without its note after this many lease times, as when the voters' disks are full. */
const READ_LEASES = 3;
/** How many names of blamed items are kept from the members' tags. */
const LABELS_MAX = 1_024;

/** One tenure of an item under watch. */
interface Watched {
  readonly item: string;
  readonly lease: Lease;
  readonly note: CrashNote;
  readonly startJob: () => void;
}

/**
 * Finds the items of one distribution that crash their process, and holds them back. While
 * processes do not keep dying, items start without it. See docs/internals/jobs.md.
 */
export class CrashGuard {
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  readonly #name: string;
  readonly #isListed: (item: string) => boolean;
  readonly #deaths: Deaths;
  readonly #suspects: Suspects;
  readonly #over = new AbortController();
  /** Until then all starts are watched, because of this node's restarts or another node's word. */
  #watchEndMs = -Infinity;
  /** The members that ask for that now. */
  readonly #watchers = new Set<string>();
  /** The labels of items that some node has blamed. Their starts are always watched. */
  readonly #labels = new Set<string>();
  /** The blamed items that this node holds, and how often each has crashed. */
  readonly #blamed = new Map<string, number>();
  /** The elections of the suspects that this node holds. */
  readonly #suspected = new Set<string>();
  /** For the trials of items that were never alone: what clears each, and when it began. */
  readonly #running = new Map<() => void, number>();
  /** Settles when this node's start is noted; null from then on. */
  #starting: Promise<void> | null = null;
  #expecting: Promise<unknown> | null = null;
  /** By item; each settles when the item's note is free again. */
  readonly #watches = new Map<string, Promise<void>>();
  #stopping: AbortSignal | null = null;
  /** The quick restarts in a row before this process, and when it learnt of them. */
  #restarts = { quick: 0, atMs: 0 };

  constructor(
    backend: NodeBackend,
    campaigns: Campaigns,
    distribution: string,
    isListed: (item: string) => boolean,
  ) {
    this.#isListed = isListed;
    this.#backend = backend;
    this.#campaigns = campaigns;
    this.#name = distribution;
    this.#deaths = new Deaths(backend, distribution);
    this.#suspects = new Suspects(backend, this.#deaths);
  }

  /** How many items this node holds back. */
  get blamed(): number {
    return this.#blamed.size;
  }

  /** A suspect must not be handed over: beside other suspects, its crash would prove nothing. */
  isSuspected(election: string): boolean {
    return this.#suspected.has(election);
  }

  get problems(): readonly JobProblem[] {
    const name = this.#name;
    const problems = [...this.#blamed].map(([item, count]): JobProblem => ({
      kind: 'crashing',
      name,
      item,
      count,
    }));
    const isSearching = this.#deaths.areFrequent || this.#suspects.areUndecided;
    return isSearching ? [...problems, { kind: 'watch', name, count: 1 }] : problems;
  }

  /** @param stopping Aborts when the distribution is told to end. */
  begin(stopping: AbortSignal): void {
    this.#stopping = stopping;
    for (const member of this.#backend.members()) this.onMember(member);
    this.#starting = this.#noteStart(false).then(({ areMany, quick }) => {
      this.#starting = null;
      if (areMany) this.#watchEndMs = this.#nowMs + LATELY_MS;
      this.#restarts = { quick, atMs: this.#nowMs };
      this.#warnOfRestarts();
    });
  }

  /** @returns Resolves when all notes are free. Call this when the jobs were told to stop. */
  async end(): Promise<void> {
    this.#over.abort();
    await Promise.all([this.#starting, this.#expecting, ...this.#watches.values()]);
  }

  onForgotten({ name }: Member): void {
    this.#deaths.forget(name);
  }

  /** @param mayBeCutOff The member's failure is no death, until a restart proves it. */
  onMember(member: Member, mayBeCutOff = false): void {
    if (!mayBeCutOff) this.#deaths.onMember(member);
    const told = problemsIn(member.tags[JOBS_TAG]).filter(({ name }) => name === this.#name);
    if (isRunning(member) && told.some(({ kind }) => kind === 'watch'))
      this.#watchers.add(member.name);
    else if (this.#watchers.delete(member.name)) this.#watchEndMs = this.#nowMs + LATELY_MS;
    for (const { item } of told)
      if (item !== undefined && this.#labels.size < LABELS_MAX) this.#labels.add(itemLabel(item));
  }

  /**
   * Call this when this node has won an item.
   *
   * @returns Null if its job may begin now. Otherwise resolves when it may, or the lease is lost.
   */
  admit(item: string, lease: Lease): Promise<void> | null {
    const starting = this.#starting;
    if (starting === null) return this.#watchIfDue(item, lease);
    const limits = { signal: lease.signal, timeoutMs: this.#leaseMs };
    return waitFor(this.#backend, limits, (done) => void starting.then(done)).then(async () => {
      // The other items need not wait for a note that does not come.
      if (!lease.signal.aborted) this.#starting = null;
      await this.#watchIfDue(item, lease);
    });
  }

  #watchIfDue(item: string, lease: Lease): Promise<void> | null {
    const isDue =
      this.#deaths.areFrequent ||
      this.#watchers.size > 0 ||
      this.#nowMs < this.#watchEndMs ||
      (this.#labels.size > 0 && this.#labels.has(itemLabel(itemText(item))));
    if (!isDue || lease.signal.aborted) return null;
    return new Promise((startJob) => {
      const watch = this.#watch(item, lease, startJob).then(() => {
        if (this.#watches.get(item) === watch) this.#watches.delete(item);
      });
      this.#watches.set(item, watch);
    });
  }

  async #watch(item: string, lease: Lease, startJob: () => void): Promise<void> {
    const backend = this.#backend;
    const stop = abortsWith(lease.signal);
    const stopListening = onAbort(stop.signal, startJob);
    const cancelLimit = backend.setTimer(READ_LEASES * this.#leaseMs, stop.abort);
    await this.#watches.get(item); // an earlier tenure may still have the note
    await withNote(backend, this.#campaigns, `crashes ${lease.name}`, stop.signal, async (note) => {
      cancelLimit();
      await this.#judge({ item, lease, note, startJob });
      // Nobody would ever look at this note again. A distribution that ends empties its list too.
      if (!this.#isListed(item) && this.#stopping?.aborted !== true) await note.write(null);
    });
    cancelLimit();
    stopListening();
    stop.end();
    startJob();
  }

  async #judge(watched: Watched): Promise<void> {
    const { item, lease, note } = watched;
    const backend = this.#backend;
    const votersMs = Math.floor(roughNowMs(backend));
    const stored = decodeRecord(note.text);
    // This process has only lost the lease.
    const found = stored.trial?.boot === backend.runtime.boot ? { ...stored, trial: null } : stored;
    // A process that closes is alive until its jobs have drained, but withdraws its share at once.
    const takesPart = ({ state, tags }: Member): boolean =>
      state === 'alive' && tags[SHARE_TAG + this.#name] !== undefined;
    const record = afterTakeover(found, votersMs, (boot) =>
      backend.members().some((member) => member.boot === boot && takesPart(member)),
    );
    const hasDied = found.trial !== null && record.deaths > 0;
    if (hasDied) this.#deaths.add(found.trial.boot);
    if (!isSuspected(record)) return this.#try(watched, record, false);
    // A death while the item waits must not count against it.
    if (hasDied) await note.write(encodeRecord(record));
    if (isPrimeSuspect(record)) this.#warnOfRestarts({ distribution: this.#name, item });
    if (isBlamed(record)) {
      this.#blamed.set(item, record.deaths);
      this.#labels.add(itemLabel(item));
      const retryMs = restLeftMs(record, votersMs);
      backend.events.warn('item-crashes', {
        distribution: this.#name,
        item,
        crashes: record.deaths,
        retryMs,
      });
    }
    this.#suspected.add(lease.name);
    const facts = { wasSpared: !hasDied, votersMs };
    await this.#suspects.inTurn(record, facts, lease.signal, async (turn) => {
      // If the process dies now, the items that have run through the quiet time are not the cause.
      for (const [clear, sinceMs] of record.alone > 0 && turn === 'alone' ? this.#running : [])
        if (this.#nowMs - sinceMs >= record.trialMs / 2) clear();
      await (this.#expecting ??= this.#noteStart(true).finally(() => (this.#expecting = null)));
      await this.#try(watched, turn === 'acquitted' ? CLEAN : record, turn === 'alone');
    });
    this.#suspected.delete(lease.name);
    this.#blamed.delete(item);
  }

  /** Saves that the job begins, lets it begin, and saves how it went unless the process dies. */
  async #try(watched: Watched, record: CrashRecord, isAlone: boolean): Promise<void> {
    const { item, lease, note, startJob } = watched;
    const backend = this.#backend;
    stopRequests.get(backend)?.watch();
    const trial = { boot: backend.runtime.boot, sinceMs: Math.floor(roughNowMs(backend)), isAlone };
    if (!lease.signal.aborted) await note.write(encodeRecord({ ...record, trial }));
    startJob();
    const isCleared = await this.#untilCleared(record, lease);
    if (isCleared) this.#labels.delete(itemLabel(item));
    else if (this.#isDying(record)) return; // the next owner finds the trial open, as after a crash
    await note.write(isCleared || record.deaths === 0 ? null : encodeRecord(record));
  }

  /** Whether this process ends in good order, but more likely of a fault than for a deploy. */
  #isDying(record: CrashRecord): boolean {
    if (hasJustThrown(this.#backend)) return this.#stopping?.aborted === true;
    const requests = stopRequests.get(this.#backend);
    if (requests?.hasJustCome) return false;
    if (requests?.hasJustRejected) return this.#stopping?.aborted === true;
    const isLooping = this.#quickRestarts + 1 >= SHORT_LIVES;
    return this.#backend.closing.signal.aborted && (isLooping || isSuspected(record));
  }

  /** The other members may not live long enough to notice. */
  #warnOfRestarts(suspect?: { readonly distribution: string; readonly item: string }): void {
    const times = this.#quickRestarts;
    if (times < SHORT_LIVES) return;
    const { events, settings } = this.#backend;
    const withinMs = times * QUICK_MS;
    events.warn('member-flapping', { member: settings.name, times, withinMs, ...suspect });
  }

  /** A process that lasts has ended the loop. */
  get #quickRestarts(): number {
    return this.#nowMs - this.#restarts.atMs < QUICK_MS ? this.#restarts.quick : 0;
  }

  /** @returns False if the lease is lost first. */
  #untilCleared(record: CrashRecord, { signal, token }: Lease): Promise<boolean> {
    const sinceMs = this.#nowMs;
    const lot = hash32(token);
    return waitFor<boolean>(
      this.#backend,
      { signal, timeoutMs: record.trialMs },
      (done) => {
        const clear = (): void => done(true);
        if (record.alone === 0) this.#running.set(clear, sinceMs);
        const stop = this.#deaths.onDeath(() => {
          if (isBystander(record, this.#nowMs - sinceMs, lot)) clear();
        });
        return () => {
          stop();
          this.#running.delete(clear);
        };
      },
      () => !signal.aborted,
    );
  }

  async #noteStart(expectsCrash: boolean): Promise<EarlierStarts> {
    const stop = abortsWith(this.#over.signal);
    const limitMs = READ_LEASES * this.#leaseMs;
    // The first note waits for the quorum, as the items do.
    const cancel = expectsCrash ? this.#backend.setTimer(limitMs, stop.abort) : () => {};
    try {
      return await noteStart(this.#backend, this.#campaigns, this.#name, expectsCrash, stop.signal);
    } finally {
      cancel();
      stop.end();
    }
  }

  get #leaseMs(): number {
    return ms(this.#backend.settings.election.leaseUs);
  }

  get #nowMs(): number {
    return ms(this.#backend.runtime.elapsedUs());
  }
}
