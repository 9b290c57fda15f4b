import { randomBytes } from 'node:crypto';
import { type Logger, silentLogger } from '../common/logger.ts';
import { createRandom } from '../common/random.ts';
import type { Runtime } from '../common/runtime.ts';
import { LeaderClock } from '../common/leader-clock.ts';
import { uptimeUs } from './process/uptime.ts';

/** The longest delay that `setTimeout` accepts. Later deadlines take several timeouts. */
const SLEEP_MAX_MS = 2 ** 31 - 1;

/**
 * Creates a node's access to the clocks, the timer and the random numbers of the machine.
 *
 * @param boot See `drawBoot`.
 */
export function createRuntime(boot: number): Runtime {
  const leaderClock = new LeaderClock();
  const timer = createTimer();
  return {
    elapsedUs,
    now: () => {
      const wallMs = Date.now();
      const hostUptimeUs = uptimeUs();
      const monotonicUs = elapsedUs(); // read this clock last, as `LeaderClock.read` requires
      return {
        elapsedUs: monotonicUs,
        leaderUs: leaderClock.read(monotonicUs, wallMs * 1000, hostUptimeUs),
        wallMs,
      };
    },
    random: createRandom(randomBytes(4).readInt32LE(0)),
    boot,
    wakeAt: timer,
  };
}

/** The default logger. Without it, errors of a job would go unnoticed. */
export const errorsToStderr: Logger = {
  ...silentLogger,
  error: (facts, text) => console.error(`bellwether: ${text}`, facts),
};

/** Reads CLOCK_MONOTONIC, which stands still while the host is suspended. */
function elapsedUs(): number {
  return Math.floor(performance.now() * 1000);
}

/**
 * Creates the node's only timer.
 *
 * If the deadline moves later, the running timeout stays. It fires, finds that it is too early, and
 * is set again. Otherwise a flood of datagrams, each of which sets a new deadline, could put off
 * the timer for ever.
 */
function createTimer(): Runtime['wakeAt'] {
  let timeout: NodeJS.Timeout | null = null;
  let draining: NodeJS.Immediate | null = null;
  let dueUs = Infinity;
  let armedUs = Infinity;
  let wake = (): void => {};

  const disarm = (): void => {
    if (timeout !== null) clearTimeout(timeout);
    timeout = null;
  };
  const arm = (): void => {
    armedUs = dueUs;
    timeout = setTimeout(
      fire,
      Math.min(Math.max(0, Math.ceil((dueUs - elapsedUs()) / 1000)), SLEEP_MAX_MS),
    );
  };
  // Node runs expired timers before it reads queued datagrams. After a pause, an answer that has
  // already arrived must be handled before its timeout. So first let the poll phase run once, then
  // wake.
  const fire = (): void => {
    timeout = null;
    draining = setImmediate(() => {
      draining = null;
      if (dueUs === Infinity) return;
      if (elapsedUs() >= dueUs) wake();
      if (timeout === null && draining === null && dueUs !== Infinity) arm();
    });
  };

  return (atElapsedUs, then) => {
    dueUs = atElapsedUs;
    wake = then;
    if (draining === null && elapsedUs() >= dueUs) {
      disarm();
      fire(); // a timeout would take a millisecond
    } else if (dueUs === Infinity) {
      disarm();
      if (draining !== null) clearImmediate(draining);
      draining = null;
    } else if (draining === null && (timeout === null || dueUs < armedUs)) {
      disarm();
      arm();
    }
  };
}
