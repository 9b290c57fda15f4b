import type { Now } from './clocks.ts';
import type { Random } from './random.ts';

/**
 * The clocks, random numbers and timer of a node. The simulator has virtual ones. The protocols,
 * leases and jobs use no others; `platform/` and `startup/` also use those of the host.
 */
export interface Runtime {
  /** Reads only the monotonic clock, in microseconds. */
  elapsedUs(): number;
  /** Reads all three clocks. */
  now(): Now;
  /** The node's random numbers. */
  readonly random: Random;
  /** 32 random bits, drawn once when the process starts. */
  readonly boot: number;
  /**
   * Sets the node's only timer. `wake` is called once, at or after `atElapsedUs` on the monotonic
   * clock. A later call replaces this one, and `Infinity` clears the timer.
   *
   * If the process could not run for a while, datagrams that have arrived are handled before
   * `wake`. Otherwise the node would suspect members whose answers it has not read yet.
   */
  wakeAt(atElapsedUs: number, wake: () => void): void;
  /**
   * Whether the event loop has run out of work since the last call, which proves that the socket
   * was empty. A runtime in which work takes no time can leave it out.
   */
  hasIdled?(): boolean;
  /** Whether the timer keeps the process alive, as it does at first. */
  keepProcessAlive?(isOn: boolean): void;
}
