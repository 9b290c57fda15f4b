import { bare } from '../../src/platform/input/typed-text.ts';

/** A name with the quotes that Compose and `docker --env-file` leave in a value. */
export interface QuotedName {
  /** The flag without its dashes: `name`, `cluster`, `election` or `voters`. */
  readonly flag: string;
  readonly text: string;
}

export interface QuotedFlags {
  /** Set by `readFlagValues`. */
  readonly quotedNames?: readonly QuotedName[];
}

export const isQuoted = (text: string): boolean => bare(text) !== text.trim();

/** A second pair of the other kind says that the inner quotes are meant, as in `'"prod"'`. */
export const isMeantQuoted = (text: string): boolean => /^(?:'".*"'|"'.*'")$/s.test(text.trim());

/**
 * Removing the quotes would rename what other nodes may know with them, so that a job could run
 * under both names.
 */
export function quotesProblem({ flag, text }: QuotedName): string {
  const outer = text.startsWith('"') ? "'" : '"';
  return `the quotes in --${flag} would be part of the name ${text}; leave them out. If running nodes use the name with its quotes, write ${outer}${text}${outer}`;
}

export const quotesWarning = ({ flag, text }: QuotedName): string =>
  `the quotes in --${flag} are part of the name ${text}, because the cluster has stored it so; every node must have them`;
