import { Worker } from 'node:worker_threads';
import { source } from '#embedded/watchdog';
import { messageOf } from '../../common/call-safely.ts';
import { BellwetherError } from '../../common/errors.ts';
import { jsRuntime } from '../../platform/process/js-runtime.ts';
import { type WatchdogData, clockOriginUs } from './watchdog-data.ts';

export interface WatchdogThread {
  /**
   * When to kill the process, in microseconds of CLOCK_MONOTONIC; 0: never. The array has one
   * element.
   */
  readonly endUs: BigInt64Array;
  stop(): void;
}

/**
 * @throws BellwetherError `ERR_OPTIONS` if the thread cannot be started, because the user must know
 * that this safeguard is missing.
 */
export async function startWatchdogThread(): Promise<WatchdogThread> {
  const endUs = new BigInt64Array(new SharedArrayBuffer(8));
  const originUs = jsRuntime() === 'Node.js' ? null : clockOriginUs();
  try {
    if (process.pid === 1 && jsRuntime() !== 'Node.js')
      throw new Error(`${jsRuntime()} cannot kill itself as process 1; use \`docker run --init\``);
    // The thread does not get the flags and the environment of the process, which may preload
    // modules into every thread.
    const worker = new Worker(source, {
      eval: true,
      execArgv: [],
      env: {},
      stdout: true, // see `startWorker`
      stderr: true,
      workerData: { buffer: endUs.buffer, originUs } satisfies WatchdogData,
    });
    await new Promise((resolve, reject) => worker.once('online', resolve).once('error', reject));
    worker.unref();
    return { endUs, stop: () => void worker.terminate() };
  } catch (error) {
    const problem = `onOverrun cannot be "exit" here, because its thread does not start: ${messageOf(error)}`;
    throw new BellwetherError(
      'ERR_OPTIONS',
      `Bad option: ${problem}`,
      { problems: [problem] },
      { cause: error },
    );
  }
}
