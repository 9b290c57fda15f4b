import { ms } from '../../common/clocks.ts';
import { DRAIN_MS } from '../../common/closing-times.ts';
import { isRunning } from '../../common/member.ts';
import { VOTERS } from '../../election/reconfiguration/configuration.ts';
import type { NodeDriver } from '../driver/driver.ts';
import type { Waits } from '../driver/until-step.ts';

/** A supervisor that stops several processes does not reach all in the same instant. */
const SAME_STOP_MS = 200;
/** Each check may look at every name, so it does not run in each step. */
const CHECK_MS = 20;

/**
 * Leaves the membership. A closing voter stays at work while the quorum needs it and another node's job drains (jobs.G1).
 * Without its vote, that lease would run out, and a successor could begin beside the job.
 */
export function* leaveAfterOthersDrain(
  driver: NodeDriver,
  leftMs: () => number,
  vote: (graceMs: number) => Waits,
): Waits {
  // A voter that knows that it is needed stays a member, so that new siblings can still join it.
  const wasNeeded = !driver.isClosed && isNeeded(driver);
  if (wasNeeded) yield* vote(SAME_STOP_MS);
  if (driver.isClosed) return;
  const hasTime = leftMs() > 0;
  driver.run((now) => driver.membership.leave(now.elapsedUs));
  yield { until: () => driver.membership.selfState === 'left', mostMs: leftMs() };
  // Of voters that stop together, the last one knows of all others by now. So they cannot each
  // count on the rest.
  if (hasTime) yield* vote(wasNeeded ? 0 : SAME_STOP_MS);
}

/** @param graceMs How long to wait for a drain to begin. */
export function* voteWhileOthersDrain(driver: NodeDriver, graceMs: number, mostMs: number): Waits {
  const beganUs = driver.runtime.elapsedUs();
  let hasSaid = false;
  let hasWarned = false;
  while (!driver.isClosed && isNeeded(driver)) {
    const waitedMs = ms(driver.runtime.elapsedUs() - beganUs);
    const { isAnyHeld, draining } = othersLeases(driver);
    if (draining === null && !(isAnyHeld && waitedMs < graceMs)) return;
    if (waitedMs >= mostMs) {
      if (draining !== null) driver.events.warn('drain-cut-short', draining);
      return;
    }
    if (draining !== null && waitedMs >= SAME_STOP_MS && !hasSaid) {
      hasSaid = true;
      driver.logger.info(
        draining,
        `${driver.settings.name} votes until the job of '${draining.election}' on ${draining.member} has ended, because the quorum needs it`,
      );
    }
    if (draining !== null && waitedMs >= DRAIN_MS && mostMs === Infinity && !hasWarned) {
      hasWarned = true;
      driver.events.warn('votes-for-drain', draining);
    }
    yield { mostMs: Math.min(CHECK_MS, Math.ceil(mostMs - waitedMs)) };
  }
}

/** Whether too few voters answer that have not said that they leave. */
function isNeeded({ election, membership, runtime, settings }: NodeDriver): boolean {
  const now = runtime.now();
  if (!election.isServing(now)) return false;
  const staying = election.quorum
    .reachable(now)
    .reachable.filter((name) => name !== settings.name && isRunning(membership.members.get(name)));
  return staying.length < election.needed;
}

interface OthersLeases {
  readonly isAnyHeld: boolean;
  /** One of those whose job drains. */
  readonly draining: { readonly election: string; readonly member: string } | null;
}

function othersLeases({ election, membership, settings }: NodeDriver): OthersLeases {
  let isAnyHeld = false;
  for (const { name, lead, hasSuccessor } of election.votedNames) {
    const member = lead?.to.instance.name ?? settings.name;
    if (member === settings.name || name === VOTERS) continue;
    if (membership.members.get(member)?.state === 'left') continue;
    isAnyHeld = true;
    if (hasSuccessor) return { isAnyHeld, draining: { election: name, member } };
  }
  return { isAnyHeld, draining: null };
}
