import type { NodeDriver } from './driver.ts';

/**
 * Waits until `condition` is true, checking it now and after each step of the node.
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
      stopListening();
      cancel?.();
      resolve(isTrue);
    };
    const check = (): void => {
      if (driver.isClosed) end(false);
      else if (condition()) end(true);
    };
    const stopChecking = driver.afterRun(check);
    const stopListening = driver.events.on('closed', check); // a closed node takes no steps
    const cancel = mostMs === Infinity ? null : driver.setTimer(mostMs, () => end(false));
    check();
  });
}
