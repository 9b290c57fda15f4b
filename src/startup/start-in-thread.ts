import type { Worker } from 'node:worker_threads';
import { messageOf } from '../common/call-safely.ts';
import type { Logger } from '../common/logger.ts';
import type { NodePort } from '../node/port.ts';
import type { NodeOptions, NodeSettings } from '../options/options.ts';
import { releaseInExitHook } from './exit/release-in-exit-hook.ts';
import { createRuntime } from '../platform/runtime.ts';
import { applicationChannel, createChannel } from '../platform/thread/channel.ts';
import { applicationClocks } from '../platform/thread/shared-clocks.ts';
import { type StartReport, cannotStart, startWorker } from '../platform/thread/worker.ts';
import { type Notice, unpackError } from '../thread/messages.ts';
import { createRemotePort } from '../thread/remote-port.ts';
import { SharedMemory } from '../thread/shared-memory.ts';

export { whyNoThread } from '../platform/thread/worker.ts';

interface Parts {
  readonly maxBlockMs: number;
  readonly boot: number;
  readonly logger: Logger;
  /** Gets the node before it joins. */
  readonly beforeOpen: (port: NodePort) => void;
}

/**
 * Runs `startNode` in a worker thread, and gives `beforeOpen` the port to that node.
 *
 * @throws BellwetherError `ERR_OPTIONS` if the thread cannot start; what `startNode` throws.
 */
export async function startInThread(
  settings: NodeSettings,
  { logger: _, signal: __, ...options }: NodeOptions,
  { maxBlockMs, boot, logger, beforeOpen }: Parts,
): Promise<void> {
  const { worker, memory, runtime, end } = await (async () => {
    const buffer = new SharedArrayBuffer(SharedMemory.BYTES);
    const shared = new SharedMemory(buffer);
    const clocks = applicationClocks(shared);
    shared.beatUs = clocks.elapsedUs();
    const [ours, theirs] = createChannel();
    const data = { settings, options, maxBlockMs, boot, memory: buffer, end: theirs };
    const started = await startWorker(data);
    return { worker: started, memory: shared, runtime: createRuntime(boot, clocks), end: ours };
  })().catch((error: unknown) => Promise.reject(cannotStart(error)));

  const channel = applicationChannel(end);
  const port = createRemotePort({ settings, maxBlockMs, runtime, logger, channel, memory });
  beforeOpen(port);
  end.messages.on('message', (notices: Notice[]) => port.receive(notices));
  const died = whenDead(worker);
  try {
    const report = await Promise.race([
      new Promise<StartReport>((resolve) => worker.once('message', resolve)),
      died.then((cause) => Promise.reject(cannotStart(cause))),
    ]);
    if (report !== null) throw unpackError(report);
  } catch (error) {
    port.fail('refused');
    throw error;
  }
  void died.then((cause) => {
    port.catchUp(); // a thread also ends when its node has closed
    const reason = `the node's thread has died: ${messageOf(cause)}`;
    if (!port.isClosed) port.logger.error({ err: cause }, reason);
    port.fail(reason);
  });
  port.catchUp();
  if (!port.isClosed) releaseInExitHook(port);
}

/** Resolves with the cause when the thread has ended. */
function whenDead(worker: Worker): Promise<unknown> {
  return new Promise((resolve) => {
    worker.on('error', resolve);
    worker.once('exit', (code) => resolve(new Error(`it ended with code ${code}`)));
  });
}
