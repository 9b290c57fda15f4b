import type { Election } from '../../src/election/election.ts';
import type { SavedRecord, SentRecord } from '../../src/election/messages.ts';
import {
  ConfirmedRead,
  NOTHING_KNOWN,
  shownAfter,
} from '../../src/election/values/confirmed-read.ts';
import { isReference } from '../../src/election/values/reference.ts';
import { NOTHING_WATCHED } from '../invariants/records.ts';
import { lockNamesOf } from '../plan/plan.ts';
import { timingOf } from '../plan/timings.ts';
import type { Controls } from './controls.ts';
import type { Machine, Process } from './machine.ts';
import { numberIn } from './numbered-values.ts';

/** Beside the first election, so many of the locks are watched. */
const LOCKS_WATCHED = 2;

/**
 * Lets a process poll some records as `watchSaved` does, until the chaos is over. The simulator is
 * synchronous, so this loop stands in for the library's. The reads are the library's own.
 */
export function watchRecords(world: Controls, machine: Machine, process: Process): void {
  const { plan } = world;
  const names = [plan.elections[0]!, ...lockNamesOf(plan).slice(0, LOCKS_WATCHED)];
  let nonces = 0;
  const watchers = names.map((name) => new Watcher(world, machine, name, () => (nonces += 1)));
  const step = (): void =>
    world.later(machine, process, timingOf(plan).election.renewUs, () => {
      if (world.isCalm || process.isLeaving) return;
      const { election } = process.node;
      election.onPeeked = (answer) => watchers.forEach(({ read }) => read?.take(answer));
      for (const watcher of watchers) watcher.poll(election);
      process.node.catchUp(); // sets the timer that sends the questions
      step();
    });
  step();
}

class Watcher {
  read: ConfirmedRead | null = null;
  readonly #world: Controls;
  readonly #machine: Machine;
  readonly #name: string;
  readonly #drawNonce: () => number;
  #known = NOTHING_KNOWN;
  #shown: SavedRecord | undefined;
  #yielded = NOTHING_WATCHED;
  #isFetching = false;

  constructor(world: Controls, machine: Machine, name: string, drawNonce: () => number) {
    this.#world = world;
    this.#machine = machine;
    this.#name = name;
    this.#drawNonce = drawNonce;
  }

  poll(election: Election): void {
    const { configuration } = election;
    const news = this.read?.finish(configuration) ?? null;
    if (typeof news === 'object' && news !== null) this.#take(news, election);
    if (news !== null) this.read = null;
    if (this.#isFetching) return;
    if (this.read !== null) this.read.isLate = true;
    const watched = { name: this.#name, ...this.#known, isStuck: false };
    const read = (this.read ??= new ConfirmedRead(watched, this.#drawNonce, this.#shown));
    for (const voter of read.missing(configuration))
      election.peek(voter, read.nonce, read.after, read.wish);
  }

  #take({ term, version, value, mayBeLost }: SentRecord, election: Election): void {
    if (mayBeLost === true) return;
    const { observer, marks } = this.#world;
    const show = (bytes: Uint8Array | null): void => {
      const [node, number] = [this.#machine.name, bytes && numberIn(bytes)];
      const check = observer.recordOf(this.#name);
      this.#yielded = check.watched(node, number, this.#yielded, this.#world.nowUs);
      this.#known = { term, version };
      this.#shown = shownAfter(this.#shown, { term, version, value: bytes });
      marks.hit('record-watched');
    };
    if (!isReference(value)) return show(value);
    this.#isFetching = true;
    election.fetchValue(this.read!.sourcesOf(value)[0]!, this.#name, value, (outcome) => {
      this.#isFetching = false;
      if (typeof outcome !== 'string') show(outcome);
    });
  }
}
