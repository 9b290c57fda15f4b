import { Worker } from 'node:worker_threads';
import { BellwetherError } from '../../common/errors.ts';

/**
 * The code of the thread. It only reads one shared number, so nothing can delay it, and kills the
 * process when that time has come. The code is a string, because a bundler would lose a separate
 * file.
 *
 * The thread writes its message before the kill, and waits for this for at most 10 ms. It does not
 * write synchronously: if no process reads standard error, a full pipe would block the thread.
 */
const SOURCE = `
const load = process.getBuiltinModule;
const endUs = new BigInt64Array(load('node:worker_threads').workerData);
const pause = new Int32Array(new SharedArrayBuffer(4));
const overUs = () => {
  const end = Atomics.load(endUs, 0);
  return end === 0n ? 0 : Number(process.hrtime.bigint() / 1000n - end);
};
while (overUs() <= 0) Atomics.wait(pause, 0, 0, 5);
const kill = () => process.kill(process.pid, 'SIGKILL');
setTimeout(kill, 10);
load('node:fs').write(2, 'bellwether: a lease ended ' + overUs() / 1000 + ' ms ago and this process did not notice, so it is killed\\n', kill);
`;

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
  try {
    // The thread does not get the flags and the environment of the process, which may preload
    // modules into every thread.
    const worker = new Worker(SOURCE, {
      eval: true,
      execArgv: [],
      env: {},
      workerData: endUs.buffer,
    });
    await new Promise((resolve, reject) => worker.once('online', resolve).once('error', reject));
    worker.unref();
    return { endUs, stop: () => void worker.terminate() };
  } catch (error) {
    const problem = `onOverrun cannot be "exit" here, because its thread does not start: ${error instanceof Error ? error.message : String(error)}`;
    throw new BellwetherError(
      'ERR_OPTIONS',
      `Bad option: ${problem}`,
      { problems: [problem] },
      { cause: error },
    );
  }
}
