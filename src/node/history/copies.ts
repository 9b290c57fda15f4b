import { ms } from '../../common/clocks.ts';
import { RateLimit } from '../../common/rate-limit.ts';
import { type Body, pageRoom } from '../../history/messages.ts';
import type { Note } from '../../history/note.ts';
import type { NodeDriver } from '../driver.ts';
import type { Waits } from '../until-step.ts';
import type { Exchange } from './exchange.ts';

/** Copies wait this long, so that they share a datagram and stay out of a failover's way. */
const GATHER_MS = 250;
/** A failure goes at once, because its process may be about to end. */
const FAILURE_PAGES_PER_SECOND = 20;
const WAITING_MAX = 128;
/** A node that stops has so many pages on their way, for as long as its goodbye may take. */
const PAGES_AT_ONCE = 8;
const GOSSIP_TICKS = 5;
const ROW_EVERY_MS = 300_000;

/** Of a row of equal notes, the voters get the first, and then one every few minutes. */
const isMilestone = ({ repeats, rowMs }: Note): boolean =>
  repeats === 0 || rowMs % ROW_EVERY_MS < rowMs / repeats;

/** Hands notes to other members, so that they outlive this node. Nothing depends on their arrival. */
export class Copies {
  readonly #driver: NodeDriver;
  readonly #exchange: Exchange;
  readonly #failures: Note[] = [];
  readonly #others: Note[] = [];
  readonly #rate = new RateLimit(FAILURE_PAGES_PER_SECOND);
  #isDue = false;

  constructor(driver: NodeDriver, exchange: Exchange) {
    this.#driver = driver;
    this.#exchange = exchange;
  }

  toVoters(note: Note): void {
    const isFailure = note.outcome === 'failed' || note.reason === 'job-failed';
    if (!isFailure && !isMilestone(note)) return;
    const waiting = isFailure ? this.#failures : this.#others;
    if (waiting.length < WAITING_MAX) waiting.push(note);
    this.#flush();
  }

  #flush(): void {
    const driver = this.#driver;
    while (this.#failures.length > 0 && this.#rate.allow(driver.runtime.elapsedUs()))
      this.#sendPage(this.#failures);
    if (this.#isDue || this.#failures.length + this.#others.length === 0) return;
    this.#isDue = true;
    driver.setTimer(GATHER_MS, () => {
      this.#isDue = false;
      if (this.#others.length > 0) this.#sendPage(this.#others);
      this.#flush();
    });
  }

  #sendPage(waiting: Note[]): void {
    const { voters } = this.#driver.election.configuration;
    const page = this.#takePage(waiting);
    for (const peer of this.#exchange.peers)
      if (voters.includes(peer.name)) this.#exchange.request(peer, page, () => {});
  }

  /**
   * Begins to hand these notes to a member that stays, in their order.
   *
   * @returns Waits for the rest of that, but for no longer than the caller has left.
   */
  toHeir(notes: Note[]): (leftMs: number) => Waits {
    const { runtime, settings } = this.#driver;
    const endUs = runtime.elapsedUs() + GOSSIP_TICKS * settings.membership.gossipTickUs;
    let heirs = this.#exchange.peers;
    let onTheirWay = 0;
    const sendMore = (): void => {
      while (heirs.length > 0 && notes.length > 0 && onTheirWay < PAGES_AT_ONCE) {
        const [heir, page] = [heirs[0]!, this.#takePage(notes)];
        const onAnswer = (answer: Body<'kept'> | null): void => {
          onTheirWay -= 1;
          if (answer?.isStaying !== true) {
            heirs = heirs.filter((other) => other !== heir);
            // Silence may be a lost datagram, so that member gets another turn.
            if (answer === null) heirs.push(heir);
            notes.unshift(...page.notes);
          }
          if (!this.#driver.isClosed) sendMore();
        };
        onTheirWay += 1;
        this.#exchange.request(heir, page, onAnswer, 1);
      }
    };
    sendMore();
    const isOver = (): boolean => onTheirWay === 0 || this.#exchange.peers.length === 0;
    return function* (leftMs): Waits {
      const mostMs = Math.min(leftMs, ms(endUs - runtime.elapsedUs()));
      if (mostMs > 0 && !isOver()) yield { until: isOver, mostMs };
    };
  }

  #takePage(notes: Note[]): Body<'keep'> {
    const fits = pageRoom(this.#driver.settings.membership.packetBudget);
    const count = notes.findIndex((note) => !fits(note));
    return { type: 'keep', notes: notes.splice(0, count < 0 ? notes.length : count) };
  }
}
