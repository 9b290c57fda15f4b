import { useEffect, useState } from 'preact/hooks';
import type { DemoAction, LiveData } from '../../src/page/live-data.ts';
import type { Timeline } from '../../src/page/timeline.ts';
import type { ClusterStatus } from '../../src/status/cluster-status.ts';
import { get } from './get.ts';

/** A stopped process accepts connections, and never answers. */
const TIMELINE_TIMEOUT_MS = 3_000;
/** The node waits for voters that do not answer. */
const STATUS_TIMEOUT_MS = 15_000;

export interface Live {
  /** The last answers. They stay while the server is lost. */
  readonly data: (LiveData & { readonly timeline: Timeline }) | null;
  readonly status: ClusterStatus | null;
  readonly isLost: boolean;
}

/** Asks the server that has served the page again and again, also after it has gone. */
export function useLive(everyMs: number): Live {
  const [data, setData] = useState<Live['data']>(null);
  const [status, setStatus] = useState<Live['status']>(null);
  const [isLost, setLost] = useState(false);
  useEffect(() => {
    let last: Live['data'] = null;
    return repeat(everyMs, async () => {
      const known = encodeURIComponent(last?.version ?? '');
      const next = await get<LiveData>(`ui/timeline?known=${known}`, TIMELINE_TIMEOUT_MS);
      setLost(next === undefined);
      if (next === undefined) return;
      last = { ...next, timeline: next.timeline ?? { ...last!.timeline, toMs: next.nowMs } };
      setData(last);
    });
  }, [everyMs]);
  // Each report costs the voters a round of datagrams, so it is asked for less often.
  useEffect(() => {
    if (isLost) return;
    return repeat(2 * everyMs, async () => {
      const next = await get<ClusterStatus | null>('status', STATUS_TIMEOUT_MS);
      if (next !== undefined) setStatus(next);
    });
  }, [everyMs, isLost]);
  return { data, status, isLost };
}

/** @returns Why the demo has not done it; null if it has. */
export async function act(action: DemoAction): Promise<string | null> {
  try {
    const headers = { 'content-type': 'application/json' };
    const answer = await fetch('ui/action', {
      method: 'POST',
      headers,
      body: JSON.stringify(action),
    });
    return answer.ok ? null : ((await answer.json()) as { message: string }).message;
  } catch {
    return 'it does not answer';
  }
}

/** Rests between two calls, and makes none while the tab is hidden. @returns What ends it. */
export function repeat(restMs: number, call: () => Promise<void>): () => void {
  let isOver = false;
  void (async () => {
    for (let isFirst = true; ; isFirst = false) {
      if (isOver) return;
      if (isFirst || !document.hidden) await call();
      await new Promise((resolve) => setTimeout(resolve, restMs));
    }
  })();
  return () => void (isOver = true);
}
