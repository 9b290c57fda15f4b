import { ms } from '../../../common/clocks.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import type { QuorumWatch } from '../quorum-watch.ts';

/** Why a caller did not get a name in time. */
export interface Unavailable {
  /**
   * - `held`: a node holds the name, or has just held it.
   * - `no-quorum`: too few voters answer, so this node cannot know who holds the name. Or too few
   *   voters can write a new term to their disks.
   * - `recovering`: voters have just started, and wait until earlier leases have ended.
   * - `electing`: the voters answer, but have not decided.
   */
  readonly reason: 'held' | 'no-quorum' | 'recovering' | 'electing';
  /** With `held`, the name of that node; otherwise null. */
  readonly holder: string | null;
}

/**
 * Limits the wait of a candidate. A short wait goes on until the voters' answers have decided. They
 * get two renewal times, or up to two leases while they answer and know of no other holder: a free
 * name takes three round trips, and on a link that can keep a lease, one may take half of it.
 *
 * @param giveUp Called once, unless the wait was ended before.
 * @param isBidding False while the caller waits behind another one in this node.
 * @returns A function that ends the wait.
 * @internal
 */
export function limitWait(
  backend: NodeBackend,
  quorum: QuorumWatch,
  name: string,
  waitMs: number,
  giveUp: (why: Unavailable) => void,
  isBidding: () => boolean = () => true,
): () => void {
  if (waitMs === Infinity) return () => {};
  const renewMs = ms(backend.settings.election.renewUs);
  let stopListening = (): void => {};
  let isOver = false;
  let isConfirming = false;
  const end = (): void => {
    isOver = true;
    cancelFirst();
    cancelLast();
    stopListening();
  };
  /** If this node holds the name for this caller, the caller is about to hear that it has won. */
  const hasWon = ({ holder }: Unavailable): boolean =>
    holder === backend.settings.name && isBidding();
  const refuse = (why: Unavailable): void => {
    end();
    if (why.reason === 'no-quorum' && quorum.state !== 'held') quorum.warn(name);
    giveUp(why);
  };
  /** @param heard A holder that was just reported. On a busy lock, it may have released already. */
  const decide = (isLast: boolean, heard: string | null = null): void => {
    const now = whyUnavailable(backend, quorum, name);
    const why: Unavailable =
      now.reason === 'electing' && heard !== null ? { reason: 'held', holder: heard } : now;
    if (isLast) return refuse(why);
    if (isConfirming || hasWon(why) || !isDecided(quorum, why)) return;
    // A release just before this call may not have left the holder's thread yet.
    if (why.reason !== 'held' || waitMs >= renewMs || !isBidding()) return refuse(why);
    isConfirming = true;
    void backend.confirmHolder(name).then((holder) => {
      isConfirming = false;
      if (isOver) return;
      if (holder !== null && !hasWon({ ...why, holder })) refuse({ ...why, holder });
      else if (whyUnavailable(backend, quorum, name).reason !== 'held') decide(false);
    });
  };
  const cancelFirst = backend.setTimer(waitMs, () => {
    stopListening = backend.events.on(
      'leader',
      ({ election, leader }) => election === name && decide(false, leader),
    );
    decide(false);
  });
  const onOverdue = (waitedMs: number): void => {
    const why = whyUnavailable(backend, quorum, name);
    const mayBeFree = hasWon(why) || (why.reason === 'electing' && isBidding());
    if (mayBeFree && waitedMs < 2 * ms(backend.settings.election.leaseUs))
      cancelLast = backend.setTimer(renewMs, () => onOverdue(waitedMs + renewMs));
    // The node's thread may have won while the event loop was blocked. Also, a busy lock is often
    // between two holders, and news of the next one will end this wait.
    else if (hasWon(why) || (why.reason === 'electing' && waitedMs < waitMs + renewMs))
      cancelLast = backend.setTimer(renewMs, () => decide(true));
    else decide(true);
  };
  const dueMs = Math.max(waitMs, 2 * renewMs);
  let cancelLast = backend.setTimer(dueMs, () => onOverdue(dueMs));
  return end;
}

function whyUnavailable(backend: NodeBackend, quorum: QuorumWatch, name: string): Unavailable {
  const { name: holder, reason } = backend.knownLeader(name);
  if (reason === 'recovering') return { reason, holder: null };
  // Without a quorum, the holder that this node last heard of may be long gone.
  if (reason === 'no-quorum' || quorum.state !== 'held')
    return { reason: 'no-quorum', holder: null };
  return { reason: holder === null ? 'electing' : 'held', holder };
}

function isDecided(quorum: QuorumWatch, { reason }: Unavailable): boolean {
  return reason === 'no-quorum' ? quorum.state === 'lost' : reason !== 'electing';
}

export function formatUnavailable({ reason, holder }: Unavailable): string {
  switch (reason) {
    case 'held':
      return `${holder} holds it`;
    case 'no-quorum':
      return 'there is no quorum';
    case 'recovering':
      return 'voters that have just started wait until earlier leases have ended';
    case 'electing':
      return 'an election is under way';
  }
}
