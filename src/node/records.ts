import { BellwetherError } from '../common/errors.ts';
import type { SavedRecord } from '../election/messages.ts';
import type { NodeDriver } from './driver.ts';
import { untilStep } from './until-step.ts';

/**
 * Writes or reads the record of a tenure, and waits until a majority of the voters has confirmed
 * it. This works until another node may lead, so also while a job ends after its signal has aborted.
 *
 * @param access Called only if this node still leads in `term`.
 * @throws BellwetherError `ERR_NOT_LEADER`
 */
export async function confirmedRecord(
  driver: NodeDriver,
  name: string,
  term: number,
  access: () => SavedRecord,
): Promise<SavedRecord> {
  const { election } = driver;
  // A closed node no longer learns that its lease has ended.
  const leads = (): boolean => !driver.isClosed && election.termOf(name) === term;
  const record = driver.run(() => (leads() ? access() : null));
  if (record !== null) {
    let isSaved = false;
    await untilStep(driver, () => !leads() || (isSaved = election.isSaved(name, record.version)));
    if (isSaved) return record;
  }
  throw new BellwetherError(
    'ERR_NOT_LEADER',
    `the lease of '${name}' in term ${term} ended before a majority of the voters had answered`,
    { election: name, term },
  );
}
