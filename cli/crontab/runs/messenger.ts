import { shortText } from '../../../src/common/text/short-text.ts';
import type { Line } from '../../common/output.ts';
import { Courier } from '../../exec/failures/courier.ts';
import { FailureHook } from '../../exec/failures/failure-hook.ts';
import type { OutputTail } from '../../exec/failures/output-tail.ts';
import { type Journal, reportUndelivered } from '../../exec/failures/undelivered.ts';
import type { Trouble } from '../cluster/table.ts';
import { type Mailed, findSendmail, mailOf } from './mail.ts';

/**
 * How long `status` shows a failure of sendmail or the hook, unless that program succeeds first.
 */
const TROUBLE_MS = 3_600_000;

/** Tells people of a crontab's runs, by mail and through `--on-failure`. */
export class Messenger {
  readonly #log: Journal;
  readonly #onChange: () => void;
  /** Mail and hooks have separate queues, so that a hanging sendmail delays no hook. */
  readonly #couriers = { mail: new Courier(), hook: new Courier() };
  readonly #hook: FailureHook | null;
  /** The latest failure of each program: sendmail or the hook. */
  readonly #troubles = new Map<string, Trouble>();

  /** @param onChange Called when `trouble` may have changed. */
  constructor(onFailure: string | undefined, log: Journal, onChange: () => void) {
    this.#log = log;
    this.#onChange = onChange;
    const onEnd = (name: string, failure: string | null): void =>
      this.#onEnd('--on-failure', name, failure);
    this.#hook =
      onFailure === undefined ? null : new FailureHook(onFailure, this.#couriers.hook, onEnd);
  }

  get trouble(): Trouble | null {
    return this.#troubles.values().next().value ?? null;
  }

  onAttempt(name: string, due: Date, tail: OutputTail): void {
    this.#hook?.onAttempt(name, due, tail);
  }

  /** Call this with each event that concerns a line of the crontab. */
  onLine(line: Line): void {
    this.#hook?.onLine(line);
  }

  mail(mailed: Mailed): void {
    const mail = mailOf(mailed);
    if (mail === null) return;
    this.#couriers.mail.send({
      command: [findSendmail() ?? 'sendmail', ...mail.args],
      input: mail.input,
      onEnd: (failure) => this.#onEnd('sendmail', mailed.name, failure),
    });
  }

  /** See `Courier.close`. */
  async close(signal: AbortSignal): Promise<void> {
    await Promise.all(Object.values(this.#couriers).map((one) => one.close(signal)));
  }

  #onEnd(what: string, name: string, failure: string | null): void {
    const forget = (): void => {
      if (this.#troubles.delete(what)) this.#onChange();
    };
    if (failure === null) return forget();
    reportUndelivered(this.#log, name, what, failure);
    const trouble = {
      problem: shortText(`${what} for '${name}' ${failure}`),
      advice: `repair it; this stays until ${what} has worked there, or for an hour`,
    };
    this.#troubles.set(what, trouble);
    setTimeout(() => this.#troubles.get(what) === trouble && forget(), TROUBLE_MS).unref();
    this.#onChange();
  }
}
