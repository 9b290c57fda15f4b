import { ms } from '../../common/clocks.ts';
import type { NodeDriver } from '../driver/driver.ts';
import { untilStep } from '../driver/until-step.ts';
import { waitFor } from '../waiting.ts';

/**
 * Makes sure that a name is still held, for a caller that would be refused it. `release` does not
 * wait for its node's thread, so the holder may have released the name without having sent that.
 *
 * A node sends what its application has ordered before it answers a ping. So once the holder has
 * answered one, and after that a majority of the voters, this node knows of every earlier release.
 */
export class SecondLooks {
  readonly #driver: NodeDriver;
  /** By holder: the round that is under way, and the next, which all later callers share. */
  readonly #rounds = new Map<string, { done: Promise<void>; next: Promise<void> | null }>();

  constructor(driver: NodeDriver) {
    this.#driver = driver;
  }

  /** @returns Null if no holder is known any more. */
  async holderOf(name: string): Promise<string | null> {
    const before = this.#known(name);
    if (before === null) return null;
    await this.#round(before);
    return this.#known(name);
  }

  #known(name: string): string | null {
    const { election, isClosed } = this.#driver;
    // The voters send no news of an idle name.
    if (isClosed || election.candidacyOf(name)?.isIdle !== false) return null;
    return election.leaderOf(name).leader;
  }

  #round(holder: string): Promise<void> {
    const running = this.#rounds.get(holder);
    if (running !== undefined)
      return (running.next ??= running.done.then(() => this.#round(holder)));
    const done = this.#ask(holder).then(() => void this.#rounds.delete(holder));
    this.#rounds.set(holder, { done, next: null });
    return done;
  }

  /** A holder that does not answer may have crashed, and then keeps its lease. */
  async #ask(holder: string): Promise<void> {
    const driver = this.#driver;
    if (driver.isClosed) return;
    const { election, membership } = driver;
    const timeoutMs = ms(driver.settings.election.renewUs) / 2;
    // On a link this slow, the bid has taken so long that any release has already been sent.
    if (ms(membership.roundTripUs(holder) ?? 0) > timeoutMs) return;
    const hasAnswered = await waitFor<boolean>(driver, { timeoutMs }, (done) => {
      const onAnswer = (answer: unknown): void => done(answer !== null);
      driver.run(({ elapsedUs }) => membership.askIncarnation(holder, elapsedUs, onAnswer));
    });
    if (hasAnswered !== true || driver.isClosed) return;
    const confirmedUs = driver.run((now) => election.confirm(now));
    await untilStep(driver, () => election.supportedUntilUs >= confirmedUs, timeoutMs);
  }
}
