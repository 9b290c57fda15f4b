import { ms } from '../../../src/common/clocks.ts';
import { firstOf } from '../../../src/common/text/words.ts';
import type { NodeBackend } from '../../../src/node/backend.ts';
import type { Candidacy } from './candidacy.ts';
import type { Lines } from './lines.ts';
import type { NoticeBoard } from './notice-board.ts';
import type { Trouble } from './table.ts';
import type { Vote } from './votes.ts';

/** Files may differ for this long, as they do while an edit is copied to the machines. */
const DIFFER_MS = 3_000;
/**
 * How often the active machine checks for lines whose lease is held elsewhere. It reports a line
 * that two checks in a row have found.
 */
const TAKEN_MS = 10_000;

const RENAME = 'give the line another name with "# name:", or stop the other job of that name';

/** Finds out why a machine does not run its crontab, or not all of it. */
export class Troubles {
  readonly #backend: NodeBackend;
  readonly #candidacy: Candidacy;
  readonly #lines: Lines;
  readonly #board: NoticeBoard;
  #last: string | null = null;
  #lookMs = 0;
  /**
   * The lines whose lease another node held at the last check, unless that node was finishing a
   * run.
   */
  #elsewhere = new Set<string>();
  /** A line that was held elsewhere at both of the last two checks. */
  #taken: string | null = null;

  constructor(backend: NodeBackend, candidacy: Candidacy, lines: Lines, board: NoticeBoard) {
    this.#backend = backend;
    this.#candidacy = candidacy;
    this.#lines = lines;
    this.#board = board;
  }

  /** @param outvotedMs How long this machine's file has been outvoted. */
  worst(
    others: ReadonlyMap<string, Vote>,
    digest: string,
    outvotedMs: number,
  ): (Trouble & { readonly isNew: boolean }) | null {
    const trouble = outvotedMs >= DIFFER_MS ? differing(others, digest) : this.#ofNode(others);
    const isNew = trouble?.problem !== this.#last;
    this.#last = trouble?.problem ?? null;
    return trouble && { ...trouble, isNew };
  }

  #ofNode(others: ReadonlyMap<string, Vote>): Trouble | null {
    const { refusal } = this.#candidacy;
    if (refusal !== null)
      return { problem: `it runs nothing: ${refusal}`, advice: 'give it another --election' };
    const [name, why] = this.#lines.refused.entries().next().value ?? [];
    if (name !== undefined) return { problem: `'${name}' does not run: ${why}`, advice: RENAME };
    const taken = this.#takenLine(others);
    if (taken !== null)
      return {
        problem: `'${taken}' does not run, because another job has its name`,
        advice: RENAME,
      };
    if (!this.#board.isCrowdedOut) return null;
    const problem = 'the tags of its node leave no room to compare its file with the others';
    return { problem, advice: 'give that node shorter tags' };
  }

  #takenLine(others: ReadonlyMap<string, Vote>): string | null {
    const backend = this.#backend;
    const nowMs = ms(backend.runtime.elapsedUs());
    if (nowMs < this.#lookMs) return this.#taken;
    this.#lookMs = nowMs + TAKEN_MS;
    const elsewhere = this.#lines.names.filter((name) => {
      const leader = backend.knownLeader(name).name;
      return (
        leader !== null && leader !== backend.settings.name && !others.get(leader)?.isFinishing
      );
    });
    this.#taken = elsewhere.find((name) => this.#elsewhere.has(name)) ?? null;
    this.#elsewhere = new Set(elsewhere);
    return this.#taken;
  }
}

function differing(others: ReadonlyMap<string, Vote>, own: string): Trouble {
  const inForce = others.values().find(({ isActive }) => isActive)?.digest;
  const names = [...others]
    .filter(([, { digest }]) => digest !== null && digest !== own && digest === (inForce ?? digest))
    .map(([name]) => name);
  return {
    problem: `it runs nothing, because its file or time zone is not that of ${firstOf(names.sort(), 3)}`,
    advice: 'give all machines the same file, and the same zone or CRON_TZ',
  };
}
