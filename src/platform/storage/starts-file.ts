import { parseJson } from '../../common/parse.ts';
import { QUICK_MS, SHORT_LIVES } from '../../common/restarts.ts';
import { type Disk, readText, replaceFile } from './disk.ts';

const STARTS_MAX = 32;

export interface RestartLoop {
  readonly times: number;
  readonly withinMs: number;
}

/**
 * Adds a start to the node's quick starts in a row. If all members keep restarting, none lives long
 * enough to see that of another, so each must see it of itself.
 *
 * @returns Null unless the node keeps restarting.
 */
export async function addStart(
  disk: Disk,
  file: string,
  wallMs: number,
): Promise<RestartLoop | null> {
  const nowMs = Math.floor(wallMs);
  const read = parseJson((await readText(disk, file)) ?? '');
  const found = Array.isArray(read) ? (read.filter(Number.isSafeInteger) as number[]) : [];
  const sinceMs = nowMs - (found.at(-1) ?? -Infinity);
  const earlier = sinceMs >= 0 && sinceMs < QUICK_MS ? found.slice(-STARTS_MAX) : [];
  await replaceFile(disk, file, [Buffer.from(JSON.stringify([...earlier, nowMs]))]);
  if (earlier.length < SHORT_LIVES) return null;
  return { times: earlier.length, withinMs: nowMs - earlier[0]! };
}
