import { setTimeout as sleep } from 'node:timers/promises';
import { askAgentAt } from '../../../src/admin/ask-agent.ts';
import { readProcess, signal } from './process-table.ts';

const CHECK_MS = 50;
/** The pause after a refresh that failed, or gave almost no time. */
const RETRY_MS = 20;

export interface Suspension {
  /** The agent's socket, and the lease in its API. */
  readonly socket: string;
  readonly path: string;
  readonly lockPid: number;
  readonly commandPid: number;
}

/**
 * Refreshes the lease for a `lock` that has stopped with its command, as after Ctrl-Z. Wakes `lock`
 * when the command goes on or ends, because that signal may have gone to the command alone.
 *
 * @param onRefreshed Gets the time by `nowMs` before which no other holder can begin.
 * @returns A function that ends both.
 */
export function standIn(
  { socket, path, lockPid, commandPid }: Suspension,
  nowMs: () => number,
  onRefreshed: (endMs: number) => void,
): () => void {
  const ended = new AbortController();
  async function keepRefreshing(): Promise<void> {
    while (!ended.signal.aborted) {
      const sentMs = nowMs();
      const { status, body } = await askAgentAt(socket)('PUT', path, ended.signal);
      // A stopped command cannot drain, so a lease that the agent wants back is left to run out.
      if (ended.signal.aborted || status === 410 || typeof body['stop'] === 'string') return;
      const validMs = status === 200 ? Number(body['validMs']) : 0;
      if (status === 200) onRefreshed(sentMs + validMs + Number(body['stopMs']));
      await sleep(Math.max(RETRY_MS, sentMs + validMs / 3 - nowMs()));
    }
  }
  void keepRefreshing();
  const timer = setInterval(() => {
    if (readProcess(commandPid)?.isStopped !== true) signal(lockPid, 'SIGCONT');
  }, CHECK_MS);
  return () => {
    ended.abort();
    clearInterval(timer);
  };
}
