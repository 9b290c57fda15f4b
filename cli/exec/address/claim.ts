import { messageOf } from '../../../src/common/call-safely.ts';
import { hostTimers } from '../../../src/platform/host-timers.ts';
import { pause, waitFor } from '../../../src/node/waiting.ts';
import { monoMs } from '../../common/output.ts';
import { type AddressHolder, EARLY_MS } from './address-holder.ts';
import { freeAfter } from './removal.ts';

/** The kernel removes an address up to about 1.2 s after its lifetime. This adds a margin. */
export const KERNEL_LATE_MS = 1_500;
/** How long a machine may take to say that it has the address, while clients wait for it. */
const QUICK_MS = 50;
/** The same at other times. A device that saves power answers only when it wakes. */
const SLOW_MS = 1_000;
/** The last question of a wait comes this long before its end, so that it adds no time. */
const LAST_MS = 150;
/** How long a former holder may take to refuse a connection. */
const CONNECT_MS = 150;
/** Without its word, a former holder that seems to answer gets this much longer to let go. */
const PATIENCE_MS = 2_000;
const AFTER_ERROR_MS = 500;
const ERRORS_MAX = 4;

/** The saved value of a leader that releases its lease only when the address is gone. */
export const heldIn = (term: number): string => `held ${term}`;

/** The previous leader's tenure, as far as this node knows it. */
export interface Predecessor {
  /** Null if nothing was saved, or the value is doubtful. */
  readonly saved: string | null;
  /** Its term, if the voters say that it was released; null if it may have expired. */
  readonly releasedTerm: number | null;
  /** False at a start: no leader was seen before this one, so anybody may have the address now. */
  readonly isSeen: boolean;
}

export interface Claim {
  readonly term: number;
  readonly signal: AbortSignal;
  readonly holder: Pick<AddressHolder, 'probe'>;
  readonly predecessor: Promise<Predecessor>;
  /** Whether this MAC is that of a machine that has held the address under a lease. */
  isFormerHolder(mac: string): Promise<boolean>;
  /** Whether a machine answers a connection to the address within this time. */
  isAnswered(timeoutMs: number): Promise<boolean>;
  onInUse(mac: string): void;
  /** The network cannot be asked. */
  giveUp(problem: string): void;
}

/** A MAC, silence, or why nobody could be asked. */
type Answer = string | null | Error;

/** Waits until no other machine has the address. @returns False if the tenure ends first. */
export async function claimAddress(claim: Claim): Promise<boolean> {
  const { signal } = claim;
  const expiredMs = monoMs() + KERNEL_LATE_MS - EARLY_MS;
  const probe = (forMs: number): Promise<Answer> =>
    claim.holder.probe(forMs, signal).catch((error: unknown) => new Error(messageOf(error)));
  const restOfWaitMs = (): number => Math.max(0, expiredMs - LAST_MS - monoMs());
  // An agent's answer needs the voters' disks, and the address must not wait for those.
  let [answer, former] = await Promise.all([
    probe(QUICK_MS),
    within(restOfWaitMs(), claim.predecessor),
  ]);
  const isFreed = former !== undefined && hasRemovedAddress(former, claim.term);
  if (!isFreed || former?.isSeen === false) {
    const early = await probe(restOfWaitMs());
    if (Error.isError(early)) await pause(hostTimers, restOfWaitMs(), signal);
    const isSlow = typeof early === 'string' && !(await claim.isFormerHolder(early));
    answer = await probe(isSlow ? SLOW_MS : QUICK_MS);
    if (monoMs() < expiredMs) await pause(hostTimers, expiredMs - monoMs(), signal);
  }
  const patientUntilMs = isFreed ? -Infinity : expiredMs + PATIENCE_MS;
  for (let errors = 0; answer !== null && !signal.aborted; answer = await probe(SLOW_MS)) {
    errors = Error.isError(answer) ? errors + 1 : 0;
    if (Error.isError(answer)) {
      if (errors >= ERRORS_MAX) claim.giveUp(answer.message);
      await pause(hostTimers, AFTER_ERROR_MS, signal);
    } else if (!(await claim.isFormerHolder(answer)) || (await claim.isAnswered(CONNECT_MS)))
      claim.onInUse(answer);
    // A switch has answered from its cache, and will until the address is announced.
    else if (monoMs() >= patientUntilMs) break;
  }
  return !signal.aborted;
}

/** Whether the leader just before the one in `term` has certainly removed the address. */
function hasRemovedAddress({ saved, releasedTerm }: Predecessor, term: number): boolean {
  const proofs = releasedTerm === null ? [] : [freeAfter(releasedTerm), heldIn(releasedTerm)];
  return [...proofs, freeAfter(term - 1)].includes(saved ?? '');
}

/** The promise's value; undefined if it rejects or takes longer. */
export const within = <T>(timeoutMs: number, promise: Promise<T>): Promise<T | undefined> =>
  waitFor<T | undefined>(
    hostTimers,
    { timeoutMs },
    (done) => void promise.then(done, () => done(undefined)),
  );
