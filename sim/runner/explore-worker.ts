import { register } from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';
import type { ExploreTask, WorkerMessage } from './explorer.ts';

/** Explores from one start. */
const { start, bounds, mutant, stop } = workerData as ExploreTask;
if (mutant !== null) register('./patch-loader.js', import.meta.url, { data: { mutant } });

// The loader patches only modules that are imported after it was registered.
const { explore } = (await import(
  '../model-checking/explore.js' as string
)) as typeof import('../model-checking/explore.ts');

const send = (message: WorkerMessage): void => parentPort!.postMessage(message);
const exploration = explore(start, bounds, (states, depth) => {
  send({ states, depth });
  return Atomics.load(stop, 0) === 0;
});
send({ exploration });
