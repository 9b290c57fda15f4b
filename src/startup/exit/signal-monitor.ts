import { HANDLER_MS } from '../../jobs/distribute/crashes/exceptions.ts';
import type { StopRequests } from '../../jobs/distribute/crashes/stop-requests.ts';

/** nodemon restarts with SIGUSR2. */
const SIGNALS: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT', 'SIGUSR2'];
/** Two copies of this library must not take each other's listener for the application's. */
const OURS = Symbol.for('bellwether.signal-monitor');

let signalledMs = -Infinity;
const note = Object.assign((): void => void (signalledMs = performance.now()), { [OURS]: true });
const isHandled = (signal: NodeJS.Signals): boolean =>
  process.listeners(signal).some((listener) => !(OURS in listener));

function leaveUnhandled(): void {
  for (const signal of SIGNALS) if (!isHandled(signal)) process.off(signal, note);
}

/**
 * Notices stop signals without changing what they do. A listener keeps a signal from ending the
 * process, so ours exists only beside one of the application. It runs first and once, because some
 * libraries raise the signal again only if no other listener is left.
 */
export const signalMonitor: StopRequests & { end(): void } = {
  watch(): void {
    this.end();
    for (const signal of SIGNALS.filter(isHandled)) process.prependOnceListener(signal, note);
    process.on('removeListener', leaveUnhandled);
  },
  get hasJustCome(): boolean {
    return performance.now() - signalledMs < HANDLER_MS;
  },
  end(): void {
    process.off('removeListener', leaveUnhandled);
    for (const signal of SIGNALS) process.off(signal, note);
  },
};
