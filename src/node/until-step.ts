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
  return new Promise((resolve) => {
    const end = (isTrue: boolean): void => {
      stopChecking();
      cancel?.();
      resolve(isTrue);
    };
    const check = (): void => {
      if (driver.isClosed) end(false);
      else if (condition()) end(true);
    };
    const stopChecking = driver.afterAdvance(check);
    const cancel = mostMs === Infinity ? null : driver.setTimer(mostMs, () => end(false));
    check();
  });
}
