import { AsyncResource } from 'node:async_hooks';
import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { createRandom } from '../common/random.ts';
import type { Runtime } from '../common/runtime.ts';
import { LeaderClock } from '../common/leader-clock.ts';
import { uptimeUs } from './process/uptime.ts';
import { realTime } from './real-time.ts';

/** The longest delay that `setTimeout` accepts. Later deadlines take several timeouts. */
const SLEEP_MAX_MS = 2 ** 31 - 1;

export type Clocks = Pick<Runtime, 'elapsedUs' | 'now'>;

/**
 * Creates a node's access to the clocks, the timer and the random numbers of the machine.
 *
 * @param boot See `drawBoot`.
 */
export function createRuntime(boot: number, clocks: Clocks = ownClocks()): Runtime {
  return {
    ...clocks,
    random: createRandom(randomBytes(4).readInt32LE(0)),
    boot,
    ...createTimer(() => clocks.elapsedUs()),
    hasIdled: createIdleCheck(),
  };
}

/** In a runtime that does not measure the idle time, the loop never counts as idle. */
function createIdleCheck(): () => boolean {
  let idleMs = 0;
  return () => {
    const beforeMs = idleMs;
    idleMs = (performance as Partial<typeof performance>).nodeTiming?.idleTime ?? 0;
    return idleMs > beforeMs;
  };
}

/** The clocks of a node that shares them with no other thread. */
function ownClocks(): Clocks {
  const leaderClock = new LeaderClock();
  return {
    elapsedUs: monotonicUs,
    now: () => {
      const wallMs = realTime.wallMs();
      const hostUptimeUs = uptimeUs();
      const elapsedUs = monotonicUs(); // read this clock last, as `LeaderClock.read` requires
      const leaderUs = leaderClock.read(elapsedUs, wallMs * 1000, hostUptimeUs);
      return { elapsedUs, leaderUs, wallMs };
    },
  };
}

/** Reads CLOCK_MONOTONIC, which stands still while the host is suspended. */
function monotonicUs(): number {
  return Math.floor(realTime.monotonicMs() * 1000);
}

/**
 * Creates the node's only timer.
 *
 * If the deadline moves later, the running timeout stays. It fires, finds that it is too early, and
 * is set again. Otherwise a flood of datagrams, each of which sets a new deadline, could put off
 * the timer for ever.
 */
function createTimer(elapsedUs: () => number): Pick<Runtime, 'wakeAt' | 'keepProcessAlive'> {
  // A timer inherits the AsyncLocalStorage of whichever caller happens to set it.
  const context = new AsyncResource('bellwether');
  let timeout: NodeJS.Timeout | null = null;
  let draining: NodeJS.Immediate | null = null;
  let dueUs = Infinity;
  let armedUs = Infinity;
  let wake = (): void => {};
  let keepsAlive = true;

  const disarm = (): void => {
    if (timeout !== null) realTime.clearTimeout(timeout);
    timeout = null;
  };
  const arm = (): void => {
    armedUs = dueUs;
    timeout = realTime.setTimeout(
      onTimeout,
      Math.min(Math.max(0, Math.ceil((dueUs - elapsedUs()) / 1000)), SLEEP_MAX_MS),
    );
    if (!keepsAlive) timeout.unref();
  };
  // Each answered probe leaves a timeout that is too early. It needs no further turn of the loop.
  const onTimeout = (): void => (elapsedUs() < dueUs ? arm() : fire());
  // Node runs expired timers before it reads queued datagrams. After a pause, an answer that has
  // already arrived must be handled before its timeout. So first let the poll phase run once, then
  // wake.
  const fire = (): void => {
    timeout = null;
    draining = realTime.setImmediate(() => {
      draining = null;
      if (dueUs === Infinity) return;
      if (elapsedUs() >= dueUs) context.runInAsyncScope(wake);
      if (timeout === null && draining === null && dueUs !== Infinity) arm();
    });
  };

  const wakeAt: Runtime['wakeAt'] = (atElapsedUs, then) => {
    dueUs = atElapsedUs;
    wake = then;
    if (draining === null && elapsedUs() >= dueUs) {
      disarm();
      fire(); // a timeout would take a millisecond
    } else if (dueUs === Infinity) {
      disarm();
      if (draining !== null) realTime.clearImmediate(draining);
      draining = null;
    } else if (draining === null && (timeout === null || dueUs < armedUs)) {
      disarm();
      arm();
    }
  };
  const keepProcessAlive = (isOn: boolean): void => {
    keepsAlive = isOn;
    if (isOn) timeout?.ref();
    else timeout?.unref();
  };
  return { wakeAt, keepProcessAlive };
}
