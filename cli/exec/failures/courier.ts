import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync } from 'node:fs';
import { messageOf } from '../../../src/common/call-safely.ts';
import { shortText } from '../../../src/common/text/short-text.ts';
import { duration } from '../../../src/common/text/words.ts';
import { withoutSettings } from '../../common/environment.ts';
import { signal } from '../guard/process-table.ts';
import { openInput, openPipe } from './output-pipe.ts';

const LIMIT_MS = 60_000;
const AT_ONCE = 8;
/**
 * Limits the queue that builds up behind hanging programs. Each errand costs the size of its input
 * plus a kilobyte.
 */
const WAITING_BYTES_MAX = 16 * 1_048_576;
/** A child that the program has left behind may keep its standard error open. */
const LAST_WORDS_MS = 200;

export interface Errand {
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly input: Buffer;
  /** Called with the reason why the program has failed, or with null if it has succeeded. */
  readonly onEnd: (failure: string | null) => void;
}

const weightOf = ({ input }: Errand): number => input.length + 1_024;

/**
 * Runs the programs that report on a run: sendmail and the failure hook. No job waits for them, and
 * each has a time limit.
 */
export class Courier {
  readonly #limitMs: number;
  readonly #waiting: Errand[] = [];
  #waitingBytes = 0;
  readonly #running = new Set<Promise<void>>();
  readonly #over = new AbortController();

  constructor(limitMs = LIMIT_MS) {
    this.#limitMs = limitMs;
  }

  send(errand: Errand): void {
    if (this.#waitingBytes + weightOf(errand) > WAITING_BYTES_MAX)
      return errand.onEnd('was not started, because too many earlier ones still wait');
    this.#waiting.push(errand);
    this.#waitingBytes += weightOf(errand);
    this.#next();
  }

  /**
   * Resolves when all errands have ended. It kills the remaining ones when `signal` aborts, or when
   * the time limit of one errand has passed.
   */
  async close(signal: AbortSignal): Promise<void> {
    const end = (): void => this.#over.abort();
    const timer = setTimeout(end, signal.aborted ? 0 : this.#limitMs);
    signal.addEventListener('abort', end);
    while (this.#running.size > 0) await Promise.all(this.#running);
    clearTimeout(timer);
  }

  #next(): void {
    const errand = this.#running.size < AT_ONCE ? this.#waiting.shift() : undefined;
    if (errand === undefined) return;
    this.#waitingBytes -= weightOf(errand);
    const running = this.#run(errand)
      .catch((error: unknown) => `could not be started: ${messageOf(error)}`)
      .then((failure) => {
        this.#running.delete(running);
        this.#next();
        errand.onEnd(failure);
      });
    this.#running.add(running);
  }

  async #run({ command: [file, ...args], env, input }: Errand): Promise<string | null> {
    const { signal: over } = this.#over;
    const [stdin, pipe] = [await openInput(input), await openPipe()];
    let child: ChildProcess;
    try {
      if (over.aborted) return 'was not started, because this process is ending';
      child = spawn(file!, args, {
        stdio: [typeof stdin === 'number' ? stdin : 'pipe', 'ignore', pipe?.fd ?? 'pipe'],
        env: { ...withoutSettings(process.env), ...env },
        detached: true,
      });
    } finally {
      for (const fd of [stdin, pipe?.fd]) if (typeof fd === 'number') closeSync(fd);
      pipe?.reader.unref().resume();
    }
    const stderr = pipe?.reader ?? child.stderr;
    const ending = new Promise<string | null>((resolve, reject) => {
      child.on('error', reject).on('exit', (code, by) => {
        const end = (): void => resolve(code === 0 ? null : (by ?? `exit code ${code}`));
        if (code === 0 || stderr!.closed) return end();
        stderr!.once('close', end);
        setTimeout(end, LAST_WORDS_MS);
      });
    });
    let [said, killed] = ['', ''];
    child.stdin?.on('error', () => {}).end(input);
    stderr
      ?.on('error', () => {})
      .on('data', (part: Buffer) => (said = (said + String(part)).slice(-1_024)));
    const kill = (why: string): void => {
      killed = why;
      if (child.pid !== undefined) signal(-child.pid, 'SIGKILL');
    };
    const timer = setTimeout(kill, this.#limitMs, `after ${duration(this.#limitMs)}`);
    const onOver = (): void => kill('as this process ended');
    over.addEventListener('abort', onOver);
    const how = await ending.finally(() => {
      clearTimeout(timer);
      over.removeEventListener('abort', onOver);
    });
    if (how === null) return null;
    const words = shortText(said.trim().split('\n').at(-1)!);
    return `${killed === '' ? `ended with ${how}` : `was killed ${killed}`}${words && `: ${words}`}`;
  }
}
