import { Sweep } from '../common/sweep.ts';
import type { NodePort } from '../node/port.ts';
import type { TimerSource } from '../waiting.ts';

/** So many calls begin in one turn of the event loop. They take about ten milliseconds. */
const AT_ONCE = 128;
/** A group gives way for at most so many turns, so that other work cannot starve it. */
const YIELDS_MAX = 100;

type Port = Pick<NodePort, 'setTimer' | 'events' | 'isClosed'>;

/** Lets a burst of calls begin over many turns of the event loop, so that renewals come between. */
export class Pacer {
  readonly #port: Port;
  readonly #atOnce: number;
  readonly #shouldYield: () => boolean;
  /** The calls that wait, in groups of `#atOnce`. */
  readonly #groups: (() => void)[][] = [];
  #begun = 0;
  #yields = 0;

  /** @param shouldYield Whether more urgent work waits. */
  constructor(port: Port, atOnce = AT_ONCE, shouldYield = (): boolean => false) {
    this.#port = port;
    this.#atOnce = atOnce;
    this.#shouldYield = shouldYield;
    port.events.on('closed', () => {
      for (const begin of this.#groups.splice(0).flat()) begin();
    });
  }

  /** @returns Null if the caller may begin now. Otherwise resolves in its turn, or at `closed`. */
  turn(): Promise<void> | null {
    if (this.#port.isClosed) return null;
    if (this.#begun === 0) this.#port.setTimer(1, () => this.#next());
    if (this.#shouldYield()) this.#begun = this.#atOnce;
    if (this.#begun < this.#atOnce) {
      this.#begun += 1;
      return null;
    }
    if ((this.#groups.at(-1)?.length ?? this.#atOnce) === this.#atOnce) this.#groups.push([]);
    return new Promise((begin) => this.#groups.at(-1)!.push(begin));
  }

  #next(): void {
    if (this.#groups.length > 0 && this.#yields < YIELDS_MAX && this.#shouldYield()) {
      this.#yields += 1;
      this.#port.setTimer(1, () => this.#next());
      return;
    }
    this.#yields = 0;
    const group = this.#groups.shift();
    this.#begun = group === undefined ? 0 : this.#atOnce;
    if (group === undefined) return;
    this.#port.setTimer(1, () => this.#next());
    for (const begin of group) begin();
  }
}

/** So many names are visited in one turn of the event loop by `inSlices`. */
const SLICE = 256;

/**
 * Visits the first items now, and the rest in later turns of the event loop.
 *
 * @param onDone Called after the last item, unless the node is closed before that.
 */
export function inSlices<T>(
  timers: TimerSource,
  items: Iterable<T>,
  visit: (item: T) => void,
  onDone?: () => void,
): void {
  const sweep = new Sweep(items);
  const step = (): void => {
    if (sweep.step(SLICE, visit)) onDone?.();
    else timers.setTimer(1, step);
  };
  step();
}
