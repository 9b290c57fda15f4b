import { write } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { GuardedLogger } from '../../common/logger.ts';
import type { NodeEvents } from '../../node/events/types.ts';
import { createRuntime } from '../../platform/runtime.ts';
import { NodeEnd } from '../../platform/thread/channel.ts';
import { nodeClocks } from '../../platform/thread/shared-clocks.ts';
import type { StartReport, ThreadData } from '../../platform/thread/worker.ts';
import { startNode } from '../start-node.ts';
import { packError } from '../../node/thread/messages.ts';
import { Outbox } from '../../node/thread/outbox.ts';
import { BackendServer, forwardingLogger } from '../../node/thread/backend-server.ts';
import { SharedMemory } from '../../node/thread/shared-memory.ts';
import { formatWarning, warningKind } from '../../common/warnings/warnings.ts';

// The node's thread. It starts the same node as any other process does, and serves it to
// the application. It ends by itself when the node and the channel have closed.
const { settings, options, maxBlockMs, boot, ...data } = workerData as ThreadData;
const memory = new SharedMemory(data.memory);
const channel = new NodeEnd(data.end);
const outbox = new Outbox(channel, memory);

function report(startError: StartReport['startError']): void {
  channel.flush();
  parentPort!.postMessage({ startError } satisfies StartReport);
}

/** The logger and `process.stderr` need the application's thread, which may never run again. */
function printLongBlock({ code, details }: NodeEvents['warning']): void {
  if (code !== 'long-block' || details['kept'] === '') return;
  const advice = warningKind(code)?.advice;
  write(2, `bellwether: ${code}: ${formatWarning(code, details)}; ${advice}\n`, () => {});
}

startNode(settings, options, {
  runtime: createRuntime(boot, nodeClocks(memory)),
  logger: GuardedLogger.of(forwardingLogger(outbox)),
  beforeOpen: (local) => {
    local.events.on('warning', printLongBlock);
    local.driver.takeOrders = channel.serve(new BackendServer(local, maxBlockMs, outbox, memory));
  },
  keepReleaseDatagrams: null,
}).then(
  () => report(null),
  (error: unknown) => report(packError(error)),
);
