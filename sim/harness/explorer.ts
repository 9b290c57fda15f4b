import type { Bounds, Exploration } from '../model-checking/explore.ts';
import type { StartName } from '../model-checking/all-starts.ts';
import type { Mutant } from './mutant.ts';
import { startThread } from './threads.ts';

export interface ExploreTask {
  readonly start: StartName;
  readonly bounds: Bounds;
  readonly mutant: Mutant | null;
  /** If this is not 0, the worker stops, and reports what it has explored so far. */
  readonly stop: Int32Array;
}

/** What a worker sends. */
export type WorkerMessage =
  { readonly states: number; readonly depth: number } | { readonly exploration: Exploration };

export interface Progress {
  readonly start: StartName;
  readonly states: number;
  readonly depth: number;
}

/**
 * Tries every order of events from each start, on up to `jobs` worker threads.
 *
 * @param onProgress Returns false to stop.
 */
export async function exploreAll(
  starts: readonly StartName[],
  bounds: Bounds,
  mutant: Mutant | null,
  jobs: number,
  onProgress: (progress: Progress) => boolean,
): Promise<Exploration[]> {
  const stop = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const waiting = [...starts];
  const explorations: Exploration[] = [];
  const work = async (): Promise<void> => {
    for (let start = waiting.shift(); start !== undefined; start = waiting.shift()) {
      const name = start;
      const task: ExploreTask = { start, bounds, mutant, stop };
      explorations.push(
        await exploreOne(task, (progress) => {
          if (!onProgress({ start: name, ...progress })) Atomics.store(stop, 0, 1);
        }),
      );
      if (Atomics.load(stop, 0) !== 0) return;
    }
  };
  await Promise.all(Array.from({ length: Math.min(jobs, starts.length) }, work));
  return explorations.sort((a, b) => starts.indexOf(a.start) - starts.indexOf(b.start));
}

function exploreOne(
  task: ExploreTask,
  onProgress: (progress: Omit<Progress, 'start'>) => void,
): Promise<Exploration> {
  return new Promise((resolve, reject) => {
    const limits = { maxOldGenerationSizeMb: 4_096, maxYoungGenerationSizeMb: 256 };
    const worker = startThread('explore-worker', task, limits);
    worker.on('message', (message: WorkerMessage) => {
      if ('exploration' in message) resolve(message.exploration);
      else onProgress(message);
    });
    worker.on('error', reject);
    worker.on('exit', (code) => reject(new Error(`a worker ended with code ${code}`)));
  });
}
