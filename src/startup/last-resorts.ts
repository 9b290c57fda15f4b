// All that only a node with `releaseOnExit` or `onOverrun: 'exit'` needs. Others do not load it.

export { startCompanion } from './exit/companion.ts';
export { updateReleaseDatagrams } from './exit/release-datagrams.ts';
export { startWatchdogThread } from './watchdog/watchdog-thread.ts';
export { Watchdog } from './watchdog/watchdog.ts';
