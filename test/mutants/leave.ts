import type { Mutant } from '../../sim/harness/mutant.ts';

const LEAVE = 'src/node/graceful-leave.ts';

/** Runs without a workload find these, which shows that they use the leave that ships. */
export const LEAVE_BUGS: readonly Mutant[] = [
  {
    id: 'leave-frees-running-job',
    bug: 'a node whose time to close is up frees its names although a job still runs',
    scenario: 'leave-with-stuck-job',
    file: LEAVE,
    find: 'driver.election.leave(driver.runtime.now());',
    replace: 'driver.election.leave(driver.runtime.now(), 0);',
  },
  {
    id: 'leave-without-goodbye',
    bug: 'a node closes without telling the members (member.L1)',
    scenario: 'graceful-leave',
    file: LEAVE,
    find: 'yield* leaveAfterOthersDrain(',
    replace: 'void leaveAfterOthersDrain(',
  },
];
