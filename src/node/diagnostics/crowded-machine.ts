import { ms } from '../../common/clocks.ts';
import { machinesOf, votersByMachine } from '../../common/machines.ts';
import { majorityOf } from '../../common/majority.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { isVisitor } from '../../common/visitors.ts';
import type { DetailsOf } from '../../common/warnings.ts';
import type { NodeDriver } from '../driver.ts';

/** The voters must have stayed as they are for this long. A move takes a little over two leases. */
const TIMEOUT_LEASES = 3;

/** Warns once each time that one of several machines comes to hold a quorum. */
export function warnOfCrowdedMachine(driver: NodeDriver): void {
  const timeoutMs = TIMEOUT_LEASES * ms(driver.settings.election.leaseUs);
  let cancel: (() => void) | null = null;
  const check = (): void => {
    cancel = null;
    const crowd = quorumOnOneMachine(driver.election.configuration.voters, driver.members);
    if (crowd === null) driver.events.clearWarning('votes-on-one-machine');
    else driver.events.warn('votes-on-one-machine', crowd);
  };
  const checkLater = (): void => void (cancel ??= driver.setTimer(timeoutMs, check));
  driver.events.on('member', checkLater);
  driver.events.on('voters', () => {
    cancel?.();
    cancel = null;
    checkLater();
  });
  checkLater();
}

/** @returns The voters of that machine; null if there is none, or no other machine runs. */
export function quorumOnOneMachine(
  voters: readonly string[],
  members: readonly Member[],
): DetailsOf<'votes-on-one-machine'> | null {
  const machines = machinesOf(members);
  const [crowd = []] = votersByMachine(voters, machines);
  const machine = machines.get(crowd[0] ?? '');
  if (machine === undefined || crowd.length < majorityOf(voters.length)) return null;
  const hasOthers = members.some(
    (member) =>
      isRunning(member) && !isVisitor(member.name) && machines.get(member.name) !== machine,
  );
  return hasOthers ? { voters: crowd.join(', '), total: voters.length } : null;
}
