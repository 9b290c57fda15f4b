import { optionsError } from '../../options/election-options.ts';
import { realTime } from '../../platform/real-time.ts';

/** After an answer that took some time, no other begins for this many times as long. */
const REST_FACTOR = 4;
const QUESTIONS_MAX = 16;

interface Queue<T> {
  /** Settles when the next answer may begin. */
  free: Promise<unknown>;
  /** The answers that have not begun yet, by their questions. */
  readonly waiting: Map<string, Promise<T>>;
}

/**
 * For a view that asks other nodes. Anybody who can reach the port can ask, so equal requests share
 * an answer, and the cluster rests between two of them. No answer is older than its request.
 *
 * @param others What to call the requests that differ, if too many wait.
 */
export function sharedAnswers<T>(
  others: string,
): (node: object, question: string, answer: () => Promise<T>) => Promise<T> {
  const queues = new WeakMap<object, Queue<T>>();
  return (node, question, answer) => {
    const queue: Queue<T> = queues.get(node) ?? { free: Promise.resolve(), waiting: new Map() };
    queues.set(node, queue);
    const shared = queue.waiting.get(question);
    if (shared !== undefined) return shared;
    if (queue.waiting.size >= QUESTIONS_MAX)
      throw optionsError(`too many ${others} are waiting; ask again`);
    let tookMs = 0;
    const result = queue.free.then(() => {
      queue.waiting.delete(question);
      const beganMs = realTime.monotonicMs();
      return answer().finally(() => (tookMs = realTime.monotonicMs() - beganMs));
    });
    const rest = (): Promise<void> =>
      new Promise((done) =>
        realTime.setTimeout(done, Math.min(REST_FACTOR * tookMs, 1_000)).unref(),
      );
    queue.waiting.set(question, result);
    queue.free = result.then(rest, rest);
    return result;
  };
}
