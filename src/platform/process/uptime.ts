import { openSync, readSync } from 'node:fs';
import { uptime } from 'node:os';
import { realTime } from '../real-time.ts';

const SECOND_US = 1_000_000;

/**
 * Returns a function that reads the host's uptime in microseconds, with a steady resolution.
 *
 * On Linux, `os.uptime()` opens /proc/uptime for each reading, and falls back to whole seconds
 * while the process has no file descriptor left. The leader's clock would take the next precise
 * reading for a suspend of up to a second. So a reading in whole seconds is raised to what the last
 * precise one implies.
 */
export function steadyUptime(readSeconds: () => number, monotonicUs: () => number): () => number {
  /** The last precise reading, less the monotonic clock after it. */
  let offsetUs = -Infinity;
  return () => {
    const readingUs = Math.round(readSeconds() * SECOND_US);
    if (readingUs % SECOND_US === 0) return Math.max(readingUs, offsetUs + monotonicUs());
    offsetUs = readingUs - monotonicUs();
    return readingUs;
  };
}

/** /proc/uptime, which stays open for all nodes of the process; null if it cannot be read. */
let file: number | null | undefined;
const text = Buffer.alloc(64);

/** As `os.uptime()`, but on Linux it needs no free file descriptor. */
function uptimeSeconds(): number {
  if (file === null) return uptime();
  try {
    file ??= process.platform === 'linux' ? openSync('/proc/uptime', 'r') : null;
    if (file !== null) {
      const length = readSync(file, text, 0, text.length, 0);
      const seconds = Number.parseFloat(text.toString('latin1', 0, length));
      if (seconds >= 0) return seconds;
    }
  } catch {
    // A sandbox hides the file, or the runtime's permissions do.
  }
  file = null;
  return uptime();
}

/**
 * Returns a function that repeats the last reading for a millisecond, because a busy node reads its
 * clocks thousands of times a second. A suspend within that time shows on the wall clock.
 */
export function reusing(
  read: () => number,
  monotonicMs: () => number,
  wallMs: () => number,
): () => number {
  let last = { reading: 0, monotonicMs: -Infinity, wallMs: 0 };
  return () => {
    const [nowMs, nowWallMs] = [monotonicMs(), wallMs()];
    const isFresh = nowMs - last.monotonicMs < 1 && Math.abs(nowWallMs - last.wallMs) <= 1;
    if (!isFresh) last = { reading: read(), monotonicMs: nowMs, wallMs: nowWallMs };
    return last.reading;
  };
}

/** The host's uptime in microseconds. It goes on while the host is suspended. */
export const uptimeUs = reusing(
  steadyUptime(uptimeSeconds, () => Math.floor(realTime.monotonicMs() * 1_000)),
  () => realTime.monotonicMs(),
  () => realTime.wallMs(),
);
