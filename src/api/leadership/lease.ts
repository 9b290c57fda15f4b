import { ms } from '../../common/clocks.ts';
import { BellwetherError } from '../../common/errors.ts';
import { CLOCK_TERMS_END } from '../../common/step-limit.ts';
import { blockedAdvice } from '../../common/text/words.ts';
import type { LostReason } from '../../election/host.ts';
import type { Loss, NodeBackend } from '../../node/backend.ts';
import * as is from '../../node/options/arguments.ts';
import { optionsError } from '../../node/options/election-options.ts';
import * as rules from '../../node/options/method-rules.ts';
import { isInJeopardy } from '../../node/options/jeopardy.ts';
import { WORK, type Work } from '../../node/options/work.ts';
import { brokenLinksOfHandover } from './handover-links.ts';
import type { Introspection, Notice } from '../../node/introspection.ts';
import type { JobTenure } from './job-runner.ts';
import { LEASE_END } from '../../common/lease-end.ts';
import type { OpenCalls } from './open-calls.ts';
import { createLeaseRecord, type LeaseRecord, type UsersValue } from './lease-record.ts';

/**
 * Leadership of one election, for as long as it lasts. You may take its functions off the object:
 * `const { assertHeld } = lease`.
 *
 * While the lease is held, a majority of the voters elects no other node. `signal` aborts before
 * the lease ends. The library cannot stop a write that is already on its way. To be safe from it,
 * send `term` with each write and let the resource refuse lower terms (Kleppmann 2016, "How to do
 * distributed locking").
 */
export interface Lease extends LeaseRecord, AsyncDisposable {
  /**
   * Always true: no other node holds a lease of this name at the same time. In a `PartitionLease`
   * this is false, so the compiler can tell the two types apart.
   */
  readonly exclusive: true;
  /** The election's name. */
  readonly name: string;
  /**
   * A number that is higher than that of every earlier leader of this election, on any node. Use it
   * as a fencing token.
   *
   * If too few voters remember the last term, the next one comes from the wall clock. It is then
   * higher unless the clocks disagree by more than the length of the outage.
   */
  readonly term: number;
  /** The name and the term as one string: `name@term`. */
  readonly token: string;
  /**
   * Aborts when your work must stop, before another node can lead. The reason is an
   * `ERR_LEASE_LOST`, whose `details.reason` says why the lease was lost. If this process was
   * paused, the signal may abort after the end of the lease: `details.overrunMs` says how long
   * after it, and is 0 otherwise.
   */
  readonly signal: AbortSignal;
  /** Whether this node leads now. Each access reads the clock. */
  readonly held: boolean;
  /** How many milliseconds are left of the lease; 0 if it is lost. Each call reads the clock. */
  readonly remainingMs: () => number;
  /**
   * Throws unless the lease is held. This only reads the clock, so call it before each step that
   * two nodes must not do.
   *
   * @param minMs How much longer the lease must last, in milliseconds. Default: 0.
   * @throws BellwetherError `ERR_NOT_LEADER`
   */
  readonly assertHeld: (minMs?: number) => void;
  /**
   * Asks the voters whether this node still leads, so the answer does not depend on this machine's
   * clock. Takes one round trip. Use it for decisions that must not be wrong.
   *
   * @throws BellwetherError `ERR_NOT_LEADER`, at the latest when the lease ends.
   */
  readonly verify: () => Promise<void>;
  /** True if renewals have failed for a while. The lease ends soon unless one succeeds. */
  readonly inJeopardy: boolean;
  /**
   * Call this when a resource has seen a higher term, which means that another node has led since.
   * The lease is then lost at once, and this node's next term will be above `seenTerm`.
   *
   * @param seenTerm A number, such as `details.seen` of an `ERR_STALE_TERM`.
   * @returns Whether `seenTerm` is higher than the term of this lease.
   * @throws BellwetherError `ERR_OPTIONS` if no leader can have had that term.
   */
  readonly reportStale: (seenTerm: unknown) => boolean;
  /**
   * Publishes a text, such as an address, to all members. `leader()` and `observe()` show it beside
   * the leader's name. On the leader itself, `observe()` delays a payload that is set within half a
   * second after it yielded the last one, so that a loop which sets one at each yield backs off.
   *
   * @param payload At most 128 characters. It is sent with the node's tags, and all tags together
   * may have 512 bytes.
   * @throws BellwetherError `ERR_NOT_LEADER`, `ERR_OPTIONS`
   */
  readonly setPayload: (payload: string) => void;
  /**
   * Steps down: `signal` aborts. No other node leads until your work has ended, for at most
   * `drainTimeoutMs`. In a job of `lead`, the work ends when the job returns; otherwise, when you
   * call `release`.
   */
  readonly resign: () => void;
  /**
   * Releases the lease at once. Call it when the work under the lease has ended, also after
   * `signal` has aborted: the next leader then starts sooner. In a job of `lead` it does the same
   * as `resign`, because there the lease is released when the job returns.
   *
   * @returns Resolves when another node may lead; in a job of `lead`, at once. Never rejects.
   */
  readonly release: () => Promise<void>;
  /**
   * Does the same as `release`, and chooses the next leader. In a job of `lead`, that leader begins
   * only when the job has ended, or after `drainTimeoutMs`.
   *
   * @param to The name of the next leader. Default: the best candidate.
   * @throws BellwetherError `ERR_HANDOVER` if that node, or without `to` any other node, is not a
   *   candidate at a majority of the voters. With `to`, only voters that reach both nodes count,
   *   and the message names broken links. This node then goes on leading. `ERR_NOT_LEADER` if the
   *   lease is lost.
   */
  readonly handover: (to?: string) => Promise<void>;
}

/**
 * One tenure: the time from the election of this node until another node may lead. The application
 * gets its `lease`.
 */
export interface Tenure extends JobTenure<Lease> {
  readonly term: number;
  /** The kind of work that runs under the lease now. */
  readonly work: Work;
  setWork(work: Work): void;
  /** Settles when another node may lead, because the lease was released or has run out. */
  readonly ended: Promise<void>;
  readonly hasEnded: boolean;
  /** Whether the application may still work under this tenure. */
  readonly isJobRunning: boolean;
  /**
   * Whether this node still renews the lease for a job that was told to stop, but has not ended yet
   * (leader.L9).
   */
  readonly isKept: boolean;
  /**
   * Steps down. Call `finish` when the work has ended. The node goes on renewing the lease while
   * the job stops, unless the reason is `unhealthy` or the user has limited the drain.
   */
  readonly resign: (reason: LostReason, to: string | null) => void;
  /** Steps down because the node closes. */
  readonly stopToClose: () => void;
  /**
   * Call this when the user's code has ended. After that only the library reads the lease, which
   * does not count as noticing a stop.
   */
  readonly endWatch: () => void;
  /** Like the lease's `handover`, but keeps the lease until the job has stopped. */
  readonly move: (to: string) => Promise<void>;
  /** Ends the lease after `drainTimeoutMs`, even if its job still runs. */
  readonly limitDrain: () => void;
  /** Whether the application has been told to stop. */
  readonly isLost: boolean;
  /** Tells the application to stop. */
  lose(loss: Loss): void;
  end(): void;
  /** Called when the tenure ends. A listener on `ended` for each run would pile up instead. */
  onEnded?: () => void;
  /** Stops the job, and saves this value after the job has ended and before the release. */
  stopAndSave(value: Uint8Array | null): Promise<void>;
}

const anyTime = is.numeric((value) => !Number.isNaN(value), 'must be a number of milliseconds');

/** Where a lease keeps the functions that its getters call. */
const READ = Symbol('read');

type Live = Pick<Lease, 'held' | 'inJeopardy'>;
type Readers = { readonly [Key in keyof Live]: () => boolean };

const getterOf = (key: keyof Live): PropertyDescriptor => ({
  get(this: { readonly [READ]: Readers }): boolean {
    return this[READ][key]();
  },
  enumerable: true,
  configurable: true,
});

const HELD = getterOf('held');
const IN_JEOPARDY = getterOf('inJeopardy');

/** Adds getters that all leases share. With its own, each lease would be a slow V8 dictionary. */
function withGetters(lease: Omit<Lease, keyof Live>, readers: Readers): Lease {
  // Without `configurable`, a proxy that wraps values, like a reactive store, throws on a read.
  Object.defineProperty(lease, READ, { value: readers, configurable: true });
  Object.defineProperty(lease, 'held', HELD);
  return Object.defineProperty(lease, 'inJeopardy', IN_JEOPARDY) as Lease;
}

/** The reasons for a loss that abort fenced transactions at once. Others leave time to finish. */
const ENDS_AT_ONCE: readonly LostReason[] = ['unhealthy', 'suspended'];
/**
 * The orderly ends of a lease, after which a fenced transaction that the job did not await, such as
 * a request handler's, gets `drainTimeoutMs` to finish.
 */
const GRACEFUL: readonly (LostReason | null)[] = ['released', 'handover', 'preempted', 'shutdown'];

interface TenureOptions {
  readonly work: Work;
  /** Set if a scheduled run has taken this lease. */
  readonly notice: Notice | undefined;
  readonly abortWatched: Introspection['abort'];
  readonly calls: OpenCalls;
  readonly usersValue: UsersValue | null;
  /** Called when the application has released the lease. */
  readonly onFinished: () => void;
  /** Called when the work has ended, and also when the lease has ended. */
  readonly onChange: (tenure: Tenure) => void;
}

export function createTenure(
  backend: NodeBackend,
  name: string,
  term: number,
  { work, notice, abortWatched, calls, usersValue, onFinished, onChange }: TenureOptions,
): Tenure {
  const hasJob = WORK[work].isSeen;
  const mayBeKept = WORK[work].isOurs !== true && backend.settings.election.waitsForJobs === true;
  /** Whether a closing node has stopped this lease while a scheduled run held it. */
  let isWatched = false;
  const onNoticed = (): void => {
    if (isWatched && notice !== undefined) notice.isTaken = true;
  };
  const abort = new AbortController();
  let lostReason: LostReason | null = null;
  let isFinished = false;
  /** Ends the wait of `jobReturned`. */
  let onLost: (() => void) | null = null;
  const { promise: ended, resolve: settleEnded } = Promise.withResolvers<void>();
  let isOver = false;
  /** Aborts this lease's fenced transactions. It is created on demand, as most leases have none. */
  let over: AbortController | null = null;
  const markOver = (): void => {
    if (isOver) return;
    isOver = true;
    const stop = (): void => over?.abort(abort.signal.reason);
    if (over === null || !isFinished || !GRACEFUL.includes(lostReason)) stop();
    else backend.setTimer(ms(backend.settings.election.drainTimeoutUs), stop);
  };
  const leaseEnd = (): AbortSignal => {
    isHeld();
    return isOver
      ? AbortSignal.abort(abort.signal.reason)
      : (over ??= new AbortController()).signal;
  };
  const end = (): void => {
    tenure.isKept = false;
    tenure.hasEnded = true;
    markOver();
    settleEnded();
    onChange(tenure);
    (tenure as Tenure).onEnded?.();
  };
  /** The save that `stopAndSave` has queued to run between the job's end and the release. */
  let lastSave: (() => Promise<void>) | null = null;
  backend.setJobRunning(name, term, true);

  // `lostReason` is read twice, because `backend.isHeld` may itself report the loss.
  const isHeld = (): boolean => lostReason === null && backend.isHeld(name) && lostReason === null;
  const tellIfHeld = (): boolean => {
    if (isHeld()) return true;
    onNoticed();
    return false;
  };
  const remainingMs = (): number => (tellIfHeld() ? Math.max(0, backend.remainingMs(name)) : 0);
  const assertHeld = (least?: number): void => {
    const minMs = backend.check.one('assertHeld', 'minMs', least ?? 0, anyTime);
    const leftMs = remainingMs();
    if (lostReason === null && leftMs > 0 && leftMs >= minMs) return;
    const why =
      lostReason === null ? `only ${Math.floor(leftMs)} ms are left` : `it was lost: ${lostReason}`;
    throw new BellwetherError(
      'ERR_NOT_LEADER',
      `the lease of '${name}' in term ${term} is not held${minMs > 0 ? ` for ${minMs} ms more` : ''}; ${why}`,
      {
        election: name,
        term,
        remainingMs: leftMs,
        reason: lostReason,
      },
    );
  };
  const lose = ({ reason, overrunMs, blockedMs, whyNoThread }: Loss): void => {
    if (lostReason !== null) return;
    lostReason = reason;
    tenure.isLost = true;
    const late =
      overrunMs > 0
        ? `; the job learned this only ${Math.ceil(overrunMs)} ms after the lease had ended`
        : '';
    const what = `the lease of '${name}' in term ${term} was lost: ${reason}${late}${blockedAdvice(blockedMs, whyNoThread)}`;
    const blocked = blockedMs === undefined ? {} : { blockedMs };
    const details = { election: name, term, reason, overrunMs, ...blocked };
    const error = withoutStack(() => new BellwetherError('ERR_LEASE_LOST', what, details));
    if (isWatched) abortWatched(abort, error, onNoticed);
    else abort.abort(error);
    if (ENDS_AT_ONCE.includes(reason)) markOver();
    onLost?.();
  };
  const resign = (reason: LostReason, to: string | null, waits = reason !== 'unhealthy'): void => {
    if (lostReason !== null) return;
    const isKept = (tenure.isKept = waits && mayBeKept && tenure.isJobRunning);
    // A closing node resigns in batches, and may not have reached this lease: report `shutdown`.
    if (backend.closing.signal.aborted) backend.resign(name, term, 'shutdown', null, isKept);
    else backend.resign(name, term, reason, to, isKept);
  };
  const stopToClose = (): void => {
    isWatched ||= notice !== undefined && lostReason === null;
    resign('shutdown', null);
  };
  const endWatch = (): void => void (notice = undefined);
  const limitDrain = (): void => {
    if (tenure.isKept) backend.limitDrain(name, term);
    tenure.isKept = false;
  };
  /** Resigns, and waits for the job for at most `drainTimeoutMs`, because it may hang. */
  const dismiss = (reason: LostReason, to: string | null): void => {
    resign(reason, to, false);
    limitDrain();
  };
  const finish = (): Promise<void> => {
    endWatch();
    resign('released', null, false);
    if (isFinished) return ended;
    isFinished = true;
    tenure.isJobRunning = false;
    if (lastSave === null) free();
    else void lastSave().then(free);
    return ended;
  };
  const free = (): void => {
    onFinished();
    backend.jobEnded(name, term);
    // Do not wait for the backend to confirm: it releases the lease before it handles a later call.
    end();
  };
  const stopAndSave = (value: Uint8Array | null): Promise<void> =>
    new Promise((done, fail) => {
      assertHeld();
      lastSave = () => {
        backend.setJobRunning(name, term, false);
        return calls.track(backend.save(name, term, value, undefined)).then(done, fail);
      };
      const drainMs = ms(backend.settings.election.drainTimeoutUs);
      const cancelTimer = backend.setTimer(drainMs, () => {
        if (!tenure.isKept || isFinished) return;
        lastSave = null;
        const slow = `the job of '${name}' has not stopped, so the value is unchanged`;
        fail(new BellwetherError('ERR_TIMEOUT', slow, { election: name }));
      });
      void ended.then(cancelTimer);
      const late = `the lease of '${name}' ended before its job had stopped and the value was saved`;
      void ended.then(() => fail(new BellwetherError('ERR_NOT_LEADER', late, { election: name })));
      resign('handover', null);
    });
  const release = async (): Promise<void> => {
    if (hasJob) return resign('released', null, false);
    // The program may exit next. If the release were not sent by then, a standby would have to wait
    // until the lease expires. And behind a backlog, it could come too late for a node that asks
    // for the name next. That node waits only briefly for a release (`SecondLooks`).
    const mustBeSent =
      backend.isParallel &&
      !backend.isClosed &&
      (backend.standby(name) !== null || backend.isBehind());
    await finish();
    if (mustBeSent) await calls.track(backend.untilSent());
  };
  const handover = async (to: string | null, waits: boolean): Promise<void> => {
    if (to !== null) backend.check.one('handover', 'to', to, is.name);
    assertHeld();
    const isReady = await backend.prepareHandover(name, term, to);
    const links = isReady || to === null ? [] : await brokenLinksOfHandover(backend, to);
    assertHeld(); // the lease may be lost by now
    if (!isReady) throw noSuccessor(name, to, links);
    resign('handover', to, waits);
    await release();
  };
  const verify = async (): Promise<void> => {
    assertHeld();
    await calls.track(backend.confirm(name, term));
    assertHeld();
  };
  const reportStale = (seen: unknown): boolean => {
    const seenTerm = backend.check.one('reportStale', 'seenTerm', seen as number, rules.seenTerm);
    if (seenTerm >= CLOCK_TERMS_END)
      throw optionsError(`no leader has ever had the term ${seenTerm}; correct it in the resource`);
    if (!(seenTerm > term)) return false;
    backend.requireHigherTerm(name, seenTerm);
    dismiss('violation', null);
    return true;
  };
  const setPayload = (given: string): void => {
    const payload = backend.check.one('setPayload', 'payload', given, is.storedText);
    assertHeld();
    backend.setPayload(name, term, payload);
  };
  // Once the job has ended, a timer that it left behind may still call `save`. That must not
  // overwrite the final value that `stopAndSave` stores.
  const checkWrite = (): void => {
    if (isFinished && lastSave !== null) assertHeld();
  };
  const record = createLeaseRecord(backend, name, term, checkWrite, calls, usersValue);
  const { save, saved, inspectSaved, deleteSaved } = record;
  const fields = {
    exclusive: true,
    name,
    term,
    token: `${name}@${term}`,
    signal: abort.signal,
    remainingMs,
    assertHeld,
    verify,
    reportStale,
    setPayload,
    save,
    saved,
    inspectSaved,
    deleteSaved,
    resign: () => dismiss('released', null),
    release,
    handover: (to: string | null = null) => handover(to, false),
    [LEASE_END]: leaseEnd,
    [Symbol.asyncDispose]: release,
  } as const;
  const inJeopardy = (): boolean => isInJeopardy(backend.settings.election, remainingMs());
  const tenure = {
    lease: withGetters(fields, { held: tellIfHeld, inJeopardy }),
    term,
    work,
    setWork: (next: Work): void => {
      tenure.work = next;
      backend.setBlockRule(name, term, WORK[next].block);
    },
    ended,
    hasEnded: false,
    resign,
    stopToClose,
    endWatch,
    stopJob: () => resign('released', null),
    move: (to: string) => handover(to, true),
    limitDrain,
    finish,
    jobReturned: (): Promise<void> => {
      if (tenure.isJobRunning) backend.setJobRunning(name, term, false);
      tenure.isJobRunning = false;
      return tenure.isLost ? Promise.resolve() : new Promise((resolve) => (onLost = resolve));
    },
    isJobRunning: true,
    isLost: false,
    isKept: false,
    lose,
    end,
    stopAndSave,
  };
  return tenure;
}

/**
 * Creates an error without a stack trace. Every lock ends with such an error, and its stack would
 * show only the library's own code.
 */
function withoutStack<T>(create: () => T): T {
  const limit: unknown = Reflect.get(Error, 'stackTraceLimit');
  Reflect.set(Error, 'stackTraceLimit', 0); // does nothing if the host has frozen `Error`
  const error = create();
  Reflect.set(Error, 'stackTraceLimit', limit);
  return error;
}

export function noSuccessor(
  name: string,
  to: string | null,
  brokenLinks: readonly string[] = [],
): BellwetherError {
  const who = to === null ? 'no other node is' : `${to} is not`;
  return new BellwetherError(
    'ERR_HANDOVER',
    [
      `cannot hand '${name}' over: ${who} a candidate at a majority of the voters`,
      ...brokenLinks,
    ].join('; '),
    { election: name, to },
  );
}
