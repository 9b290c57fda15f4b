/** Whether the job of a scheduled run could have noticed that it was told to stop. */
export interface Notice {
  isTaken: boolean;
}

/** The context that follows the code of a job through its awaits, timers and callbacks. */
export interface JobContext {
  /** Identifies the node that has started the job. */
  readonly owner: object;
  /** Set in the job of a scheduled run. */
  readonly notice?: Notice;
}

/** The features of the JavaScript runtime with which a node observes its jobs. */
export interface Introspection {
  /** An `AsyncLocalStorage`. It shows who has started the present code, and not who awaits it. */
  readonly context: {
    getStore(): JobContext | undefined;
    run<T>(store: JobContext, call: () => T): T;
  };
  /** Aborts a signal, and calls `onNoticed` now or later if any code can learn of that. */
  readonly abort: (controller: AbortController, reason: unknown, onNoticed: () => void) => void;
}
