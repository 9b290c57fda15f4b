import type { Server } from 'node:net';
import { realTime } from '../../platform/real-time.ts';

/**
 * Node.js accepts one connection in each turn of the event loop. A refresh on a new connection
 * therefore waits a whole turn for each client before it, and those turns must be short.
 *
 * @returns Whether connections seem to be queued, because turn after turn has brought one.
 */
export function watchAcceptQueue(server: Server): () => boolean {
  let inARow = 0;
  const check = (before: number): void => {
    if (inARow === before) inARow = 0;
    else realTime.setImmediate(check, inARow);
  };
  server.on('connection', () => {
    if (inARow === 0) realTime.setImmediate(check, 0);
    inARow += 1;
  });
  return () => inARow > 1;
}
