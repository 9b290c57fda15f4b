import { ms } from '../../common/clocks.ts';
import { callSafely } from '../../common/call-safely.ts';
import type { CampaignOptions } from '../../leadership/campaigns.ts';
import type { Lease } from '../../leadership/lease.ts';
import { abortsWith } from '../../waiting.ts';
import type { NodePort } from '../../node/port.ts';
import type { QuorumWatch } from '../quorum-watch.ts';
import { type Unavailable, limitWait } from './wait-limit.ts';

export interface TryAcquireOptions extends CampaignOptions {
  /**
   * How long to wait for a name that is taken, in milliseconds. A free name is taken also with 0.
   * Default: two renewal times (`renewMs`).
   */
  readonly waitMs?: number;
  /** Called before `tryAcquire` returns null. Says whether somebody holds the name, and who. */
  readonly onUnavailable?: (why: Unavailable) => unknown;
}

/**
 * Implements `ClusterNode.tryAcquire`.
 *
 * @param campaign Makes this node a candidate until it is elected or the signal aborts.
 */
export async function tryAcquire(
  port: NodePort,
  quorum: QuorumWatch,
  name: string,
  { waitMs = 2 * ms(port.settings.election.renewUs), signal, onUnavailable }: TryAcquireOptions,
  campaign: (signal: AbortSignal) => Promise<Lease>,
): Promise<Lease | null> {
  const candidacy = abortsWith(signal);
  let unavailable: Unavailable | null = null;
  const endWait = limitWait(port, quorum, name, waitMs, (why) => {
    unavailable = why;
    candidacy.abort();
  });
  try {
    return await campaign(candidacy.signal);
  } catch (error) {
    if (unavailable === null || error !== candidacy.signal.reason) throw error;
    callSafely(
      () => onUnavailable?.(unavailable!),
      (thrown) => port.logger.error({ err: thrown }, 'onUnavailable threw'),
    );
    return null;
  } finally {
    endWait();
    candidacy.end();
  }
}
