import { parentPort } from 'node:worker_threads';
import type { Task, TaskResult } from '../../sim/harness/pool.ts';
import { runTask } from '../../sim/harness/run-task.ts';
import { type RunSummary, internalError } from '../../sim/harness/summary.ts';
import { brokenScript } from '../directed/index.ts';

// The worker for planted bugs. Unlike the shipped one, it also runs scripts.
parentPort!.on('message', (task: Task) => {
  if (task.directed === undefined) return runTask(task);
  const broken = brokenScript(task.directed === 'all' ? undefined : task.directed.id);
  const rows: RunSummary[] = [];
  if (broken !== null)
    rows.push({
      ...internalError(0, broken.words),
      verdict: 'safety',
      words: `${broken.id}: ${broken.words}`,
    });
  parentPort!.postMessage({ id: task.id, rows } satisfies TaskResult);
});
