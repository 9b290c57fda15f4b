import type { Member } from '../../common/member.ts';
import { ROSTER_TAG } from '../../common/reserved-tags.ts';
import type { NodePort } from '../../node/port.ts';
import { onAbort } from '../../waiting.ts';
import { hasJustThrown } from '../distribute/crashes/exceptions.ts';

/** Each word of the tag is one of these signs and the name of a job. */
export const CANDIDATE = '+';
export const CRASHED = '!';
export const REMOVED = '-';

/** Tags have 512 bytes in all. */
const TAG_CHARS = 200;
/** Jobs that start together cost one change of the tag. */
const GATHER_MS = 250;
/** The end of a job stays in the tag until gossip has spread it. */
const ENDED_MS = 10_000;

/** The sign of each job in a member's tag. */
export function rosterOf(member: Member | undefined): ReadonlyMap<string, string> {
  const words = member?.tags[ROSTER_TAG]?.split(' ') ?? [];
  const valid = words.filter((word) => /^[+!-][\x21-\x7e]{1,64}$/.test(word));
  return new Map(valid.map((word) => [word.slice(1), word[0]!]));
}

/**
 * Tells the cluster which jobs this node has. The voters forget a name with its last bid, and know
 * neither a job from a lock nor a crash from a deploy.
 */
export class Roster {
  readonly #port: NodePort;
  /** An agent may have several candidates for one name. */
  readonly #candidates = new Map<string, number>();
  readonly #ended = new Map<string, { readonly sign: string; readonly cancel: () => void }>();
  #tag = '';
  #isDue = false;

  constructor(port: NodePort) {
    this.#port = port;
    onAbort(port.closing.signal, () => {
      if (!hasJustThrown(port)) return;
      this.#setTag([...this.#candidates.keys()].map((name) => CRASHED + name));
    });
  }

  get names(): readonly string[] {
    return [...this.#candidates.keys()];
  }

  /** Whether another node leads the job without listing it, as one of an earlier release does. */
  isLedUnlisted(name: string): boolean {
    const leader = this.#port.knownLeader(name).name;
    if (leader === null || leader === this.#port.settings.name) return false;
    return !rosterOf(this.#port.members().find((member) => member.name === leader)).has(name);
  }

  /** @returns A function to call once, when this candidate has gone. */
  enter(name: string): () => void {
    this.#count(name, 1);
    this.#dropEnd(name);
    return () => this.#count(name, -1);
  }

  /** Lists the job until `run` settles. A rejection counts as a crash. */
  async during(name: string, run: () => Promise<void>): Promise<void> {
    const leave = this.enter(name);
    try {
      await run();
      leave();
    } catch (error) {
      leave();
      this.ended(name, CRASHED);
      throw error;
    }
  }

  /** Says at once why this node has no candidate for the job, as its process may soon end. */
  ended(name: string, sign: typeof CRASHED | typeof REMOVED): void {
    if (this.#candidates.has(name)) return;
    this.#dropEnd(name);
    const cancel = this.#port.setTimer(ENDED_MS, () => {
      this.#ended.delete(name);
      this.#publishSoon();
    });
    this.#ended.set(name, { sign, cancel });
    this.#publish();
  }

  #dropEnd(name: string): void {
    this.#ended.get(name)?.cancel();
    this.#ended.delete(name);
  }

  #count(name: string, change: number): void {
    const count = (this.#candidates.get(name) ?? 0) + change;
    if (count > 0) this.#candidates.set(name, count);
    else this.#candidates.delete(name);
    this.#publishSoon();
  }

  #publishSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#port.setTimer(GATHER_MS, () => {
      this.#isDue = false;
      this.#publish();
    });
  }

  #publish(): void {
    if (this.#port.closing.signal.aborted) return;
    const ended = [...this.#ended].map(([name, { sign }]) => sign + name);
    this.#setTag([...ended.reverse(), ...this.names.map((name) => CANDIDATE + name)]);
  }

  #setTag(words: readonly string[]): void {
    let tag = '';
    for (const word of words) if (tag.length + word.length <= TAG_CHARS) tag += `${word} `;
    if (tag === this.#tag) return;
    this.#tag = tag;
    this.#port.setRosterTag(tag.trimEnd() || null);
  }
}
