#!/usr/bin/env node
import { needsLibrary } from './needs-library.ts';

// Linux drops a signal to process 1 of a container unless it has a listener. This one stands in
// while the command loads.
if (process.pid === 1)
  for (const [signal, code] of Object.entries({ SIGHUP: 129, SIGINT: 130, SIGTERM: 143 }))
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(code);
    });

// `main.ts` is built twice: with the library, and beside this file with only what a client needs.
void (needsLibrary(process.argv.slice(2)) ? import('./with-library.ts') : import('./main.ts'));
