import { ms } from '../common/clocks.ts';
import type { NodeDriver } from '../node/driver.ts';
import { untilStep } from '../node/until-step.ts';
import { optionsError } from '../options/election-options.ts';

/** How many renewal times a newcomer waits for the members to tell it who votes. */
const RENEWALS = 4;

/**
 * Checks that a node with `bootstrapExpect` has voters: from its state directory, or from the
 * cluster that it has just joined. Otherwise it would wait for ever for a founding that never comes.
 *
 * @throws BellwetherError `ERR_OPTIONS`
 */
export async function assertFounded(driver: NodeDriver): Promise<void> {
  const isFounded = (): boolean => driver.election.configuration.voters.length > 0;
  if (!isFounded() && driver.members.length > 1)
    await untilStep(driver, isFounded, RENEWALS * ms(driver.settings.election.renewUs));
  if (isFounded()) return;
  throw optionsError(
    'bootstrapExpect (--bootstrap-expect) no longer creates a cluster, because two groups of nodes could each create one; ' +
      'run `bellwether init` or initCluster() once, on the first machine, or name the voters on every node',
  );
}
