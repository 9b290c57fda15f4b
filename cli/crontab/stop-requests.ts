import { PROGRAM_STOP_SIGNALS, onStopSignal } from '../common/stop-signals.ts';

/** The requests to stop, each harsher than the one before, as under `exec --schedule`. */
export class StopRequests {
  readonly #stages = [new AbortController(), new AbortController(), new AbortController()] as const;
  /** Begin no more runs. */
  readonly finishing = this.#stages[0].signal;
  /** Stop the runs in progress. */
  readonly stopping = this.#stages[1].signal;
  /** Kill them. */
  readonly killing = this.#stages[2].signal;

  /** @param finishesRuns Whether the first signal lets the runs in progress finish. */
  listen(finishesRuns: boolean): void {
    const onSignal = (): void => {
      if (!finishesRuns) this.#stages[0].abort();
      this.#stages.find(({ signal }) => !signal.aborted)?.abort();
    };
    onStopSignal(onSignal, process, PROGRAM_STOP_SIGNALS);
  }

  /** Stops the runs, as if two signals had come. */
  stop(): void {
    for (const stage of this.#stages.slice(0, 2)) stage.abort();
  }
}
