export interface WarningKind<D> {
  readonly message: (details: D) => string;
  /** What to do, unless the message says so. */
  readonly advice?: string;
  /**
   * For how long `status` shows it. Default: five minutes after the node last gave it.
   * `while-true`: `status` checks it anew, so it goes as soon as its cause does.
   */
  readonly lasts?: 'until-restart' | 'while-true' | 'while-alone';
  /**
   * When it is given again, however often `warn` is called: after a time, or only after
   * `clearWarning`, which also ends that time. Default: each time.
   */
  readonly repeat?: 'until-cleared' | { readonly everyMs: number };
  /** The details that name its subject. `repeat` counts for each subject by itself. */
  readonly per?: readonly (keyof D & string)[];
}

export const warning = <D>(kind: WarningKind<D>): WarningKind<D> => kind;

export const EACH_MINUTE = { everyMs: 60_000 };

export const SLOWER = 'choose a slower preset on all nodes';
