import { optionsError } from '../../node/options/election-options.ts';
import { realTime } from '../../platform/real-time.ts';

/** After an answer that took some time, no other begins for this many times as long. */
const REST_FACTOR = 4;
/** The next answer begins after this time at the latest. A slow one mostly waits for a timeout. */
const APART_MAX_MS = 1_000;
const QUESTIONS_MAX = 16;
const UNDER_WAY_MAX = 16;

interface Queue<T> {
  /** Settles when the next answer may begin. */
  free: Promise<unknown>;
  /** The answers that have not begun yet, by their questions. */
  readonly waiting: Map<string, Promise<T>>;
  /** Each resolves when an answer that has begun ends. */
  readonly underWay: Set<Promise<unknown>>;
}

const sleep = (forMs: number): Promise<void> =>
  new Promise((done) => realTime.setTimeout(done, forMs).unref());

/**
 * For a view that asks other nodes. Anybody who can reach the port can ask, so equal requests share
 * an answer, and answers begin some time apart. A request never shares an answer that has begun,
 * so no answer is older than its request.
 *
 * @param others What to call the requests that differ, if too many wait.
 */
export function sharedAnswers<T>(
  others: string,
): (node: object, question: string, answer: () => Promise<T>) => Promise<T> {
  const queues = new WeakMap<object, Queue<T>>();
  return (node, question, answer) => {
    const queue: Queue<T> = queues.getOrInsertComputed(node, () => ({
      free: Promise.resolve(),
      waiting: new Map(),
      underWay: new Set(),
    }));
    const shared = queue.waiting.get(question);
    if (shared !== undefined) return shared;
    if (queue.waiting.size >= QUESTIONS_MAX)
      throw optionsError(`too many ${others} are waiting; ask again`);
    const turn = queue.free.then(async () => {
      if (queue.underWay.size >= UNDER_WAY_MAX) await Promise.race(queue.underWay);
      queue.waiting.delete(question);
      return realTime.monotonicMs();
    });
    const result = turn.then(() => answer());
    queue.waiting.set(question, result);
    queue.free = turn.then((beganMs) => {
      const ended: Promise<unknown> = Promise.allSettled([result]).then(() =>
        queue.underWay.delete(ended),
      );
      queue.underWay.add(ended);
      const rest = (): Promise<void> => sleep(REST_FACTOR * (realTime.monotonicMs() - beganMs));
      return Promise.race([ended.then(rest), sleep(APART_MAX_MS)]);
    });
    return result;
  };
}
