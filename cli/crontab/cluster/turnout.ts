import { type Member, isRunning } from '../../../src/common/member.ts';
import { isVisitor } from '../../../src/common/names/visitors.ts';

/** A crontab that restarts, or starts after a power cut, is back within this time. */
const SETTLE_MS = 10_000;

/**
 * Tracks which machines vote on the file. A machine that is briefly alone must not win at once,
 * because its file may be outdated.
 */
export class Turnout {
  /** The digests of the other machines, by their names. */
  #digests: ReadonlyMap<string, string> = new Map();
  /** The other machines that have had this crontab. */
  readonly #seen = new Set<string>();
  /** When this machine began to vote, or another one stopped. */
  #changedMs = -Infinity;

  get digests(): readonly string[] {
    return [...this.#digests.values()];
  }

  begin(nowMs: number): void {
    this.#changedMs = nowMs;
  }

  note(digests: ReadonlyMap<string, string>, nowMs: number): void {
    if (this.#digests.keys().some((name) => !digests.has(name))) this.#changedMs = nowMs;
    this.#digests = digests;
    for (const name of digests.keys()) this.#seen.add(name);
  }

  /** Whether no crontab that is about to start could outvote this machine's file. */
  isSettled(own: string, members: readonly Member[], nowMs: number): boolean {
    const running = members.filter((one) => isRunning(one) && !isVisitor(one.name));
    return 2 * this.#votesFor(own) > running.length || nowMs >= this.#changedMs + SETTLE_MS;
  }

  /** Whether this machine's file would also win if all members that have had one came back. */
  isLasting(own: string, members: readonly Member[]): boolean {
    const away = members.filter(({ name }) => this.#seen.has(name) && !this.#digests.has(name));
    return this.#votesFor(own) >= 1 + this.#digests.size - this.#votesFor(own) + away.length;
  }

  #votesFor(own: string): number {
    return 1 + this.digests.filter((digest) => digest === own).length;
  }
}
