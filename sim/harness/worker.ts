import { parentPort } from 'node:worker_threads';
import { runTask } from './run-task.ts';

parentPort!.on('message', runTask);
