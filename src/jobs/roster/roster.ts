import { ms } from '../../common/clocks.ts';
import { hash32 } from '../../common/hash.ts';
import type { Member } from '../../common/member.ts';
import { ROSTER_TAG } from '../../common/tags/reserved-tags.ts';
import type { FailingJobs } from '../../leadership/failing-jobs.ts';
import type { NodePort } from '../../node/port.ts';
import { onAbort } from '../../waiting.ts';
import { hasJustThrown } from '../distribute/crashes/exceptions.ts';

/** A word of the tag is one of these signs and the name of a job. */
export const CANDIDATE = '+';
export const CRASHED = '!';
export const REMOVED = '-';

/** Tags have 512 bytes in all. */
const TAG_CHARS = 200;
/** Changes in a row that are gossiped at once, as the process may soon end. More are batched. */
const CHANGES_AT_ONCE = 8;
const GATHER_MS = 250;
/** The tag names only the latest failing jobs, because one is enough to refuse a reboot. */
const FAILING_MAX = 4;
/** The end of a job stays in the tag until gossip has spread it. */
const ENDED_MS = 10_000;

/** The sign of each job in a member's tag. */
export function rosterOf(member: Member | undefined): ReadonlyMap<string, string> {
  const words = member?.tags[ROSTER_TAG]?.split(' ') ?? [];
  const valid = words.filter((word) => /^[+!-][\x21-\x7e]{1,64}$/.test(word));
  return new Map(valid.map((word) => [word.slice(1), word[0]!]));
}

/** A hash, because the elections of items have long names. */
const failingWord = (election: string): string => `?${hash32(election).toString(36)}`;

/** Whether a member's tag says that this job or item has thrown there, and not worked since. */
export function failsOn(member: Member | undefined, election: string): boolean {
  const words = member?.tags[ROSTER_TAG]?.split(' ') ?? [];
  return words.includes(failingWord(election)) || words.includes(CRASHED + election);
}

/**
 * Tells the cluster which jobs this node has. The voters forget a name with its last bid, and know
 * neither a job from a lock nor a crash from a deploy.
 */
export class Roster {
  readonly #port: NodePort;
  readonly #failing: FailingJobs;
  /** An agent may have several candidates for one name. */
  readonly #candidates = new Map<string, number>();
  readonly #ended = new Map<string, { readonly sign: string; readonly cancel: () => void }>();
  #tag = '';
  #isDue = false;
  /** The earliest time of the next change. */
  #nextMs = -Infinity;

  constructor(port: NodePort, failing: FailingJobs) {
    this.#port = port;
    this.#failing = failing;
    failing.onChange = () => this.#publishSoon();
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

  /** @returns A function to call when this candidate has gone. */
  enter(name: string): () => void {
    this.#count(name, 1);
    this.#dropEnd(name);
    let isListed = true;
    return () => {
      if (isListed) this.#count(name, -1);
      isListed = false;
    };
  }

  /** Lists the job until `signal` aborts or `run` settles. A rejection counts as a crash. */
  async during(
    name: string,
    signal: AbortSignal | undefined,
    run: () => Promise<void>,
  ): Promise<void> {
    const leave = this.enter(name);
    // The process may exit as soon as the job has ended, which leaves no time to tell anybody.
    const stopListening = onAbort(signal, () => {
      if (!hasJustThrown(this.#port)) leave();
    });
    try {
      await run();
      leave();
    } catch (error) {
      leave();
      this.ended(name, CRASHED);
      throw error;
    } finally {
      stopListening();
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
    const publish = (): void => {
      this.#isDue = false;
      this.#publish();
    };
    const nowMs = ms(this.#port.runtime.elapsedUs());
    if (nowMs < this.#nextMs) this.#port.setTimer(this.#nextMs - nowMs, publish);
    // Jobs that start together cost one change, which goes out before their bids.
    else void Promise.resolve().then(publish);
    this.#nextMs = Math.max(this.#nextMs, nowMs - (CHANGES_AT_ONCE - 1) * GATHER_MS) + GATHER_MS;
  }

  #publish(): void {
    if (this.#port.closing.signal.aborted) return;
    const ended = [...this.#ended].map(([name, { sign }]) => sign + name);
    const failing = [...this.#failing.names].slice(-FAILING_MAX).map(failingWord);
    this.#setTag([...failing, ...ended.reverse(), ...this.names.map((name) => CANDIDATE + name)]);
  }

  #setTag(words: readonly string[]): void {
    let tag = '';
    for (const word of words) if (tag.length + word.length <= TAG_CHARS) tag += `${word} `;
    if (tag === this.#tag) return;
    this.#tag = tag;
    this.#port.setRosterTag(tag.trimEnd() || null);
  }
}
