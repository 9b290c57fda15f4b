import { ms } from '../common/clocks.ts';
import { type PublishedCordon, REASON_MAX, isCordoned, readCordon } from '../common/tags/cordon.ts';
import { BellwetherError } from '../common/errors.ts';
import { isRunning } from '../common/member.ts';
import { areSiblings } from '../common/names/siblings.ts';
import { versionNumber } from '../common/version.ts';
import type { NodePort } from '../node/port.ts';
import * as is from '../options/arguments.ts';
import type { PlacedJob, Placement } from './placement.ts';
import { abortsWith, pause } from '../waiting.ts';

export interface CordonOptions {
  /** Shown by `status`. One line of at most 200 characters. */
  readonly reason?: string;
  /** Ends the wait. The node stays cordoned. */
  readonly signal?: AbortSignal;
}

export interface Cordoned {
  /** The elections that stay on this node or its siblings, because they have nowhere to go. */
  readonly kept: readonly string[];
}

const CHECK_MS = 50;
const CORDONS_SINCE = versionNumber('0.4.0');

/** Control characters, and halves of surrogate pairs. */
const UNPRINTABLE = /[^ -~\xa0-\ud7ff\ue000-\u{10ffff}]/u;

const reasonRule: is.Rule = (value) =>
  is.text(value) ??
  ((value as string).length > REASON_MAX || UNPRINTABLE.test(value as string)
    ? { wrong: `must be one line of at most ${REASON_MAX} characters` }
    : null);

const OPTIONS: is.Schema<CordonOptions> = { reason: reasonRule, signal: is.signal };

/** The application's side of a cordon. `Placement` moves the work, and this waits for that. */
export class Cordoning {
  readonly #port: NodePort;
  readonly #placement: Placement;
  readonly #renewMs: number;
  #isOn = false;
  /** The elections that have nowhere to go; null while work moves. */
  #kept: readonly string[] | null = null;
  /** The jobs to wait for. Later ones do not count, because they may never stop coming. */
  #awaited = new Set<PlacedJob>();
  /** Their names. To an operator, a job that starts again under one of them is the same work. */
  #names = new Set<string>();
  /** Such jobs extend the wait only once, because they may never stop coming either. */
  #mayExtend = false;
  /** Until then, a lease is awaited too: its bid may be older than the call. */
  #awaitsNewUntilMs = 0;
  /** When an awaited lease last came or moved. */
  #movedMs = 0;
  #wereKept = new Set<PlacedJob>();
  #reported = new Set<string>();
  #cancelCheck = (): void => {};

  constructor(port: NodePort, placement: Placement) {
    this.#port = port;
    this.#placement = placement;
    this.#renewMs = ms(port.settings.election.renewUs);
    placement.isMemberCordoned = (name) =>
      name === port.settings.name
        ? this.#isOn
        : isCordoned(port.members().find((member) => member.name === name));
  }

  /** Call this when the node reports a change, which may come from a sibling or from the disk. */
  onChange(isOn: boolean): void {
    this.#isOn = isOn;
    this.#reported.clear();
    this.#placement.refresh();
    this.#checkAnew();
  }

  async cordon(given: CordonOptions): Promise<Cordoned> {
    const { reason, signal } = this.#port.check.options('cordon', given, OPTIONS);
    signal?.throwIfAborted();
    await this.#set(true, reason?.trim() ?? null);
    this.#checkAnew(); // what an earlier call has found may be out of date
    await this.#until(signal, () => {
      if (!this.#isOn)
        throw new BellwetherError('ERR_BUSY', 'the node was uncordoned before its work had moved');
      return this.#kept !== null && this.#ofSiblings.every((its) => its?.isOn && !its.isMoving);
    });
    const kept = [...(this.#kept ?? []), ...this.#ofSiblings.flatMap((its) => its?.kept ?? [])];
    return { kept: [...new Set(kept)].sort() };
  }

  /** Waits for the siblings, one of which may have the file. */
  async uncordon(): Promise<void> {
    await this.#set(false, null);
    await this.#until(undefined, () => this.#isOn || this.#ofSiblings.every((its) => !its?.isOn));
  }

  async #set(isOn: boolean, reason: string | null): Promise<void> {
    if (this.#port.closing.signal.aborted) throw closed();
    await this.#port.setCordon(isOn, reason);
  }

  #checkAnew(): void {
    this.#cancelCheck();
    this.#kept = null;
    this.#awaited.clear();
    this.#names.clear();
    this.#mayExtend = true;
    if (!this.#isOn) this.#wereKept.clear();
    this.#movedMs = ms(this.#port.runtime.elapsedUs());
    this.#awaitsNewUntilMs = this.#movedMs + this.#renewMs;
    if (this.#isOn) this.#cancelCheck = this.#port.setTimer(0, () => this.#check(true));
  }

  /**
   * What is left counts only after a renewal time: the next leaders of the rest need a moment to
   * begin, and so do the voters to name a successor that has just come.
   */
  #check(isFirst = false): void {
    const port = this.#port;
    const nowMs = ms(port.runtime.elapsedUs());
    const { moving, kept: unmoved } = this.#placement.leases;
    const held = [...moving, ...unmoved];
    if (isFirst || nowMs < this.#awaitsNewUntilMs) this.#await(held);
    const restless = [...moving, ...unmoved.filter((job) => !this.#wereKept.has(job))];
    if (restless.some((job) => this.#awaited.has(job))) this.#movedMs = nowMs;
    this.#wereKept = new Set(unmoved);
    if (this.#mayExtend && nowMs - this.#movedMs >= this.#renewMs) {
      this.#mayExtend = false;
      const restarted = moving.filter(({ name }) => this.#names.has(name));
      this.#await(restarted);
      if (restarted.length > 0) this.#movedMs = nowMs;
    }
    const isSettled = nowMs - this.#movedMs >= this.#renewMs;
    const counts = (job: PlacedJob): boolean => !job.isGivingWay || this.#names.has(job.name);
    const kept = unmoved.filter(counts).map(({ name }) => name);
    // Each lease costs a question to the node's thread, so thousands are looked at less often.
    const tookMs = ms(port.runtime.elapsedUs()) - nowMs;
    const nextMs = isSettled
      ? this.#renewMs + held.length
      : CHECK_MS + Math.min(held.length, 4 * tookMs);
    this.#cancelCheck = port.setTimer(nextMs, () => this.#check());
    this.#kept = isSettled ? kept : null;
    port.reportCordon(this.#kept);
    if (!isSettled) return;
    // A sibling that is asked later must hear if one of these moves.
    this.#awaited = new Set(held.filter(counts));
    this.#names = new Set([...this.#awaited].map(({ name }) => name));
    const election = kept.find((name) => !this.#reported.has(name));
    this.#reported = new Set(kept);
    if (election !== undefined)
      port.events.warn('cordon-kept', { election, others: kept.length - 1 });
  }

  #await(jobs: readonly PlacedJob[]): void {
    for (const job of jobs) {
      this.#awaited.add(job);
      this.#names.add(job.name);
    }
  }

  /** What the other processes of this machine's node say. */
  get #ofSiblings(): (PublishedCordon | null)[] {
    const { settings } = this.#port;
    return this.#port
      .members()
      .filter(({ name }) => areSiblings(name, settings.name))
      .filter(isRunning)
      .filter(({ version }) => versionNumber(version ?? '0') >= CORDONS_SINCE)
      .map(({ tags }) => readCordon(tags));
  }

  async #until(signal: AbortSignal | undefined, isDone: () => boolean): Promise<void> {
    const port = this.#port;
    const over = abortsWith(signal, port.closing.signal);
    try {
      while (!isDone()) {
        await pause(port, CHECK_MS, over.signal);
        signal?.throwIfAborted();
        if (port.closing.signal.aborted) throw closed();
      }
    } finally {
      over.end();
    }
  }
}

const closed = (): BellwetherError => new BellwetherError('ERR_CLOSED', 'the node is closing');
