import type { ClusterNode } from '../cluster-node.ts';
import { optionsError } from '../options/election-options.ts';
import type { ClusterStatus } from '../status/cluster-status.ts';
import { realTime } from '../platform/real-time.ts';

/** After a report that took some time, no other begins for this many times as long. */
const REST_FACTOR = 4;

interface Queue {
  /** Settles when the next report may begin. */
  free: Promise<unknown>;
  /** The reports that have not begun yet, by their limits. */
  readonly waiting: Map<number | undefined, Promise<ClusterStatus>>;
}

const LIMITS_MAX = 16;
const queues = new WeakMap<ClusterNode, Queue>();

/**
 * Answers `GET /status`. Anybody who can reach the port can ask, so requests share reports, and the
 * node and the voters rest between two of them. No answer is older than its request.
 */
export function statusOf(node: ClusterNode, query: URLSearchParams): Promise<ClusterStatus> {
  const limit = limitOf(query.get('limit'));
  const queue: Queue = queues.get(node) ?? { free: Promise.resolve(), waiting: new Map() };
  queues.set(node, queue);
  const shared = queue.waiting.get(limit);
  if (shared !== undefined) return shared;
  if (queue.waiting.size >= LIMITS_MAX)
    throw optionsError('too many requests with other limits are waiting; ask again');
  let tookMs = 0;
  const report = queue.free.then(async () => {
    queue.waiting.delete(limit);
    const beganMs = realTime.monotonicMs();
    const status = await node.status(limit === undefined ? {} : { limit });
    tookMs = realTime.monotonicMs() - beganMs;
    return status;
  });
  const rest = (): Promise<void> =>
    new Promise((done) => realTime.setTimeout(done, Math.min(REST_FACTOR * tookMs, 1_000)).unref());
  queue.waiting.set(limit, report);
  queue.free = report.then(rest, rest);
  return report;
}

function limitOf(text: string | null): number | undefined {
  if (text === null) return undefined;
  if (text === 'all') return Infinity;
  if (!/^\d{1,9}$/.test(text)) throw optionsError('limit must be a whole number, or all');
  return Number(text);
}
