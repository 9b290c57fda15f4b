// The code for `releaseOnExit` and `onOverrun: 'exit'`. A node without them does not load it.

export { startCompanion } from './exit/companion.ts';
export { updateReleaseDatagrams } from './exit/release-datagrams.ts';
export { startWatchdogThread } from './watchdog/watchdog-thread.ts';
export { Watchdog } from './watchdog/watchdog.ts';
