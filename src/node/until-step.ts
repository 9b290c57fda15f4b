import { waitFor } from '../waiting.ts';
import type { NodeDriver } from './driver.ts';

/**
 * Waits until `condition` is true, checking it now and whenever the protocols have run.
 *
 * @returns False if `mostMs` have passed, or the node has stopped, before that.
 */
export function untilStep(
  driver: NodeDriver,
  condition: () => boolean,
  mostMs = Infinity,
): Promise<boolean> {
  const watch = (done: (isTrue: boolean) => void): (() => void) => {
    const check = (): void => {
      if (driver.isClosed) done(false);
      else if (condition()) done(true);
    };
    check();
    return driver.afterAdvance(check);
  };
  return waitFor(driver, { timeoutMs: mostMs }, watch, () => false);
}
