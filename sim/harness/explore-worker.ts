import { parentPort, workerData } from 'node:worker_threads';
import { explore } from '../model-checking/explore.ts';
import type { ExploreTask, WorkerMessage } from './explorer.ts';

/** Explores from one start. */
const { start, bounds, stop } = workerData as ExploreTask;

const send = (message: WorkerMessage): void => parentPort!.postMessage(message);
const exploration = explore(start, bounds, (states, depth) => {
  send({ states, depth });
  return Atomics.load(stop, 0) === 0;
});
send({ exploration });
