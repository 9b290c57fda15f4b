export interface WarningKind<D> {
  readonly message: (details: D) => string;
  /** What to do, unless the message says so. */
  readonly advice?: string;
  /**
   * For how long `status` shows it. Default: five minutes after the node last gave it.
   * `while-true`: `status/conditions.ts` checks it anew, so it goes as soon as its cause does.
   */
  readonly lasts?: 'until-restart' | 'while-true' | 'while-alone';
}

export const warning = <D>(kind: WarningKind<D>): WarningKind<D> => kind;

export const SLOWER = 'choose a slower preset on all nodes';
