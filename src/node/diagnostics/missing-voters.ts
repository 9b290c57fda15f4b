import { MANY_MEMBERS, isRunning } from '../../common/member.ts';
import { isCordoned } from '../../common/tags/cordon.ts';
import { ms } from '../../common/clocks.ts';
import { REPLICAS_FOUNDING } from '../../common/replicas.ts';
import { isReplaceable } from '../../common/text/voter-text.ts';
import type { NodeDriver } from '../driver/driver.ts';
import { votersWithoutStateDir } from '../driver/tags.ts';
import { missingVoters } from '../voters/states.ts';

/** Longer than a restart takes, and than nodes that start together need to meet. */
const WARN_AFTER_MS = 10_000;
/** The same for a node that has lost many members at once: a switch may only be rebooting. */
const OUTAGE_MS = 60_000;
const CHECK_MS = 1_000;

/**
 * Warns of a voter that stays failed, left or unknown: the cluster then survives one failure fewer,
 * and nothing else would show that. It warns again if the likely cause changes.
 */
export function warnOfMissingVoters(driver: NodeDriver): void {
  const { events, runtime, verdicts } = driver;
  const afterMs = Math.max(WARN_AFTER_MS, 2 * ms(driver.settings.election.leaseUs));
  /** Since when each voter is missing. */
  const absences = new Map<string, number>();
  let isDue = false;

  const check = (): void => {
    isDue = false;
    const nowMs = ms(runtime.elapsedUs());
    const missing = missingVoters(driver);
    for (const voter of absences.keys()) {
      if (missing.some(({ name }) => name === voter)) continue;
      absences.delete(voter);
      events.clearWarning('voter-missing', { voter });
      events.clearWarning('replica-missing', { voter });
    }
    const { quorum, configuration } = driver.election;
    const diskless = votersWithoutStateDir(configuration.voters, driver.membership.members);
    for (const { name, state, cause } of missing) {
      const absentMs = nowMs - absences.getOrInsert(name, nowMs);
      const mayBeOutage = cause === null && verdicts.doubts >= MANY_MEMBERS && absentMs < OUTAGE_MS;
      const mayReturn = verdicts.isInDoubt(name) && (quorum.isHeld || mayBeOutage);
      if (absentMs < afterMs || mayReturn) continue;
      if (driver.membership.founding === REPLICAS_FOUNDING) {
        // Without a quorum, `replicas-wait` says what helps.
        if (quorum.isHeld) events.warn('replica-missing', { voter: name });
        continue;
      }
      const canReplace = isReplaceable(name, quorum.isHeld, diskless);
      events.warn('voter-missing', {
        voter: name,
        state,
        cause: cause ?? '',
        canReplace,
        isCordoned: isCordoned(driver.membership.members.get(name)),
      });
    }
    // Keep checking while a voter is down. On an idle node, one that has just left counts as
    // answering for some seconds.
    const { members } = driver.membership;
    if (configuration.voters.some((name) => !isRunning(members.get(name)))) checkSoon();
  };
  // While all voters run, no timer does.
  const checkSoon = (): void => {
    if (!isDue) driver.setTimer(CHECK_MS, check);
    isDue = true;
  };

  for (const event of ['failed', 'left', 'voters'] as const) events.on(event, checkSoon);
  check();
}
