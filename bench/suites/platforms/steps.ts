import type { Cell, Row } from '../../support/table.ts';
import type { Guest } from './guest.ts';
import { say } from './host.ts';
import { Work } from './work.ts';

/** It throws if the step fails, and may return a finding for the table. */
type Action = () => Promise<string | void>;

export const COLUMNS = ['Result', 'Tenures', 'Longest pause'];

/** Runs the steps of one part, and collects their rows. */
export class Steps {
  readonly rows: Row[] = [];
  readonly #guest: Guest;
  #work = new Work();
  #lines = 'true';
  #leaseS = 0;
  #diagnosis = 'journalctl --no-pager --lines 50';

  constructor(guest: Guest) {
    this.#guest = guest;
  }

  /**
   * Begins to judge a new job.
   *
   * @param lines A script that prints the job's lines, at least those that are new.
   */
  watch(lines: string, leaseS = 10): void {
    this.#work = new Work();
    this.#lines = lines;
    this.#leaseS = leaseS;
  }

  /** @param script Prints what helps to understand a step that has failed. */
  onFailure(script: string): void {
    this.#diagnosis = script;
  }

  /** The holder that worked last. */
  async holder(): Promise<string> {
    this.#work.add(await this.#guest.run(this.#lines));
    if (this.#work.last === undefined) throw new Error('nobody has worked yet');
    return this.#work.last.holder;
  }

  /** Waits until one holder has worked for two leases from now, which takes a quorum. */
  async working(limitS = 180): Promise<void> {
    const fromS = await this.#nowS();
    await this.#guest.run(`sleep ${2 * this.#leaseS}`);
    do {
      if ((await this.#nowS()) > fromS + limitS)
        throw new Error(`the work has not come back within ${limitS} s`);
      this.#work.add(await this.#guest.run(`sleep 2\n${this.#lines}`));
    } while (this.#work.steadyS(fromS) <= 2 * this.#leaseS);
  }

  /** A step during which one holder must work at a time, and after which the work must go on. */
  step(label: string, action: Action, limitS?: number): Promise<void> {
    return this.#record(label, async () => {
      const fromS = await this.#nowS();
      const finding = await action();
      await this.working(limitS);
      const { tenures, pauseS } = this.#work.since(fromS);
      say(`  ${this.#work.last!.holder} works; longest pause ${pauseS.toFixed(1)} s`);
      return [finding || 'passed', { value: tenures }, { value: pauseS * 1_000, unit: 'ms' }];
    });
  }

  /** A step without figures. */
  check(label: string, action: Action): Promise<void> {
    return this.#record(label, async () => [(await action()) || 'passed', null, null]);
  }

  async #record(label: string, cellsOf: () => Promise<[string, Cell, Cell]>): Promise<void> {
    say(label);
    using _timer = setInterval(() => say('  still running'), 120_000);
    try {
      const cells = await cellsOf();
      say(`  ${cells[0]}`);
      this.rows.push({ label, cells });
    } catch (error) {
      console.error(await this.#guest.run(`set +e\n${this.#diagnosis}`).catch(String));
      throw new Error(`the step "${label}" failed: ${(error as Error).message}`, { cause: error });
    }
  }

  async #nowS(): Promise<number> {
    return Number(await this.#guest.run('echo $EPOCHREALTIME'));
  }
}
