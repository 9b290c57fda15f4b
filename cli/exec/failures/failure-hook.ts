import type { RunEvent } from '../../../src/common/run-event.ts';
import type { Details } from '../../../src/common/warnings/warnings.ts';
import type { Line } from '../../common/output.ts';
import { shellCommand } from '../shell-line.ts';
import type { Courier } from './courier.ts';
import type { OutputTail } from './output-tail.ts';

/**
 * Returns why the work of this due time is lost. Returns null if the work is done, may still be
 * done, or was dropped on purpose.
 */
export function failureOf({ outcome, reason, attempt }: RunEvent): string | null {
  if (outcome === 'failed') return reason ?? 'failed';
  if (outcome !== 'skipped' || reason === 'cancelled') return null;
  // A run that has begun is skipped if its retry or its repetition is dropped.
  const isLost = attempt > 0 || reason === 'too-late' || reason === 'at-most-once';
  return isLost ? reason : null;
}

/**
 * Runs `--on-failure` once for each run that has failed for good. It reads the lines of the log.
 */
export class FailureHook {
  readonly #command: readonly string[];
  readonly #courier: Pick<Courier, 'send'>;
  readonly #onEnd: (name: string, failure: string | null) => void;
  /** By schedule: the output of its last attempt here, until its run has an outcome. */
  readonly #outputs = new Map<string, { readonly dueMs: number; readonly tail: OutputTail }>();
  /** The schedules whose attempt has just failed and will be retried. */
  readonly #retried = new Set<string>();

  constructor(
    line: string,
    courier: Pick<Courier, 'send'>,
    onEnd: (name: string, failure: string | null) => void,
  ) {
    this.#command = shellCommand(line);
    this.#courier = courier;
    this.#onEnd = onEnd;
  }

  onAttempt(name: string, due: Date, tail: OutputTail): void {
    this.#outputs.set(name, { dueMs: due.getTime(), tail });
  }

  onLine(line: Line): void {
    if (line.event === 'run') return this.#onRun(line.node, line as unknown as RunEvent);
    if (line.event !== 'warning' || line['code'] !== 'job-failed') return;
    const { election, retryMs } = line['details'] as Details;
    if (retryMs !== undefined) this.#retried.add(String(election));
  }

  #onRun(node: string, run: RunEvent): void {
    const { election: name, outcome, due } = run;
    if ((outcome === 'failed' && this.#retried.delete(name)) || outcome === 'interrupted') return;
    const output = this.#outputs.get(name);
    const tail = output?.dueMs === due.getTime() ? output.tail : null;
    if (tail !== null) this.#outputs.delete(name);
    const reason = failureOf(run);
    if (reason === null) return;
    this.#courier.send({
      command: this.#command,
      env: {
        BELLWETHER_ELECTION: name,
        BELLWETHER_DUE: due.toISOString(),
        BELLWETHER_REASON: reason,
        BELLWETHER_ERROR: run.error ?? '',
        BELLWETHER_NODE: node,
      },
      input: tail?.bytes ?? Buffer.alloc(0),
      onEnd: (failure) => this.#onEnd(name, failure),
    });
  }
}
