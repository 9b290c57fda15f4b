import { stat } from 'node:fs/promises';
import { hostTimers } from '../../../src/platform/host-timers.ts';
import { pause } from '../../../src/node/waiting.ts';
import { BadCrontab, type Source, crontabOf, readText } from './load.ts';
import type { Crontab } from './read.ts';

/**
 * The file is polled, because file system events miss changes on a network mount, and a replaced
 * link as in a ConfigMap.
 */
const LOOK_MS = 400;
/**
 * A bad file is read again after this many polls, because a missing user or sendmail may have been
 * installed since.
 */
const RETRY_LOOKS = 25;

/**
 * Calls `onRead` after each change of the file, until `over` aborts. A file counts only once two
 * polls have found it unchanged, because an editor or `scp` may have written half of it.
 */
export async function watchCrontab(
  source: Source,
  onRead: (read: Crontab | BadCrontab) => void,
  over: AbortSignal,
): Promise<void> {
  // The file may have changed since the caller read it, so the first version is read again.
  let [seen, read, retryLooks] = ['', '', Infinity];
  while (!over.aborted) {
    const version = await versionOf(source.path);
    retryLooks -= 1;
    if (version === seen && (version !== read || retryLooks <= 0)) {
      const crontab = await tryToLoad(source);
      if (version === (await versionOf(source.path)) && !over.aborted) {
        [read, retryLooks] = [version, crontab instanceof BadCrontab ? RETRY_LOOKS : Infinity];
        onRead(crontab);
      }
    }
    seen = version;
    await pause(hostTimers, LOOK_MS, over);
  }
}

const versionOf = (path: string): Promise<string> =>
  stat(path, { bigint: true }).then(
    ({ ino, size, mtimeNs, ctimeNs }) => [ino, size, mtimeNs, ctimeNs].join(),
    (error: NodeJS.ErrnoException) => String(error.code),
  );

async function tryToLoad(source: Source): Promise<Crontab | BadCrontab> {
  try {
    return await crontabOf(await readText(source), source);
  } catch (error) {
    if (error instanceof BadCrontab) return error;
    throw error;
  }
}
