import { setTimeout as sleep } from 'node:timers/promises';
import { monoMs, writeLine } from '../../../cli/common/output.ts';

/**
 * A command for `bellwether exec`. It reports again and again that it runs, and needs a moment to
 * end.
 */
const SAY_MS = 20;
const LAST_WORK_MS = 50;

process.on('SIGTERM', () => setTimeout(() => process.exit(), LAST_WORK_MS));
const { BELLWETHER_ELECTION: election, BELLWETHER_TERM: term } = process.env;
for (;;) {
  const untilMs = monoMs();
  writeLine({ event: 'lease', election, term: Number(term), mono: untilMs, untilMs });
  await sleep(SAY_MS);
}
