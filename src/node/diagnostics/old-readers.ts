import { ms } from '../../common/clocks.ts';
import { isRunning } from '../../common/member.ts';
import { isVisitor } from '../../common/names/visitors.ts';
import { readsNoLongValues } from '../../election/values/reference.ts';
import type { NodeDriver } from '../driver/driver.ts';

/** The running members that cannot read the long values that this voter has (value.M1). */
export function oldReadersOf({ election, members }: NodeDriver): readonly string[] {
  if (!election.values.hasLongValues) return [];
  return members
    .filter((member) => readsNoLongValues(member) && isRunning(member) && !isVisitor(member.name))
    .map(({ name }) => name);
}

/**
 * Warns of members that cannot read long values. Such a member waits in vain to lead, and its
 * release is too old to say why.
 */
export function warnOfOldReaders(driver: NodeDriver): void {
  const { values } = driver.election;
  let isWatching = false;
  driver.afterRun(() => {
    if (isWatching || !values.hasLongValues) return;
    isWatching = true;
    driver.setTimer(ms(driver.settings.election.leaseUs), () => {
      isWatching = false;
      const nodes = oldReadersOf(driver).join(', ');
      if (nodes !== '') driver.events.warn('values-too-long', { nodes });
    });
  });
}
