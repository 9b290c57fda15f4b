import type { StartName } from '../model-checking/all-starts.ts';
import type { Wanted } from '../plan/generate.ts';

/** The kind of run that the `seed` of a mutant belongs to. */
export const SHORT_RUN = { nodes: 3, timing: 'loopback', chaosUs: 12_000_000 } as const;

/** A planted bug: a place in the protocol's source, and its replacement. */
export interface Mutant {
  readonly id: string;
  /** What is wrong with it, in a few words. */
  readonly bug: string;
  /**
   * The script that was written for this bug, because random seeds rarely find it. It is
   * tried first.
   */
  readonly script?: string;
  /** The same for a scenario. */
  readonly scenario?: string;
  /** The same for a start of the model checker. */
  readonly start?: StartName;
  /** `jobs`: only runs whose nodes use `schedule`, `distribute` and `withLock` can find it. `replicas` alike. */
  readonly workload?: 'jobs' | 'replicas';
  /** A seed of `SHORT_RUN` that finds it. It is tried first, because a whole run takes longer. */
  readonly seed?: number;
  /** The size of that run, if the bug needs nodes without a vote. */
  readonly nodes?: number;
  readonly file: string;
  /**
   * The code to replace, without type annotations. It must match exactly once; white space does not
   * matter.
   */
  readonly find: string;
  readonly replace: string;
}

export const shortRunOf = ({ nodes = SHORT_RUN.nodes }: Pick<Mutant, 'nodes'>): Wanted => ({
  ...SHORT_RUN,
  nodes,
});

/** A planted bug in code that the simulator does not run. Its `find` is TypeScript as written. */
export interface TestedMutant extends Pick<Mutant, 'id' | 'bug' | 'file' | 'find' | 'replace'> {
  /** The test that must fail by an assertion: its file and its own title. */
  readonly test: readonly [file: string, title: string];
}

/**
 * Patches one module's text in memory.
 *
 * @throws Error if the search text does not match exactly once, because a mutant that changes
 *   nothing, or the wrong code, proves nothing.
 */
export function applyMutant(text: string, { id, find, replace }: Mutant): string {
  const tokens = find.match(/[\w$#]+|\S/g) ?? [];
  const pattern = new RegExp(
    tokens
      .map((token) => RegExp.escape(token))
      // When Prettier breaks a list into lines, it adds a comma at the end.
      .map((token) => (/^\\?[)\]}]$/.test(token) ? `,?\\s*${token}` : token))
      .join('\\s*'),
    'g',
  );
  const matches = [...text.matchAll(pattern)];
  if (matches.length !== 1)
    throw new Error(`mutant ${id}: its search text matches ${matches.length} times`);
  const [match] = matches;
  return text.slice(0, match!.index) + replace + text.slice(match!.index + match![0].length);
}
