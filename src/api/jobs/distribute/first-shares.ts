import { ms } from '../../../common/clocks.ts';
import type { Health } from '../../../node/diagnostics/health.ts';
import type { NodeBackend } from '../../../node/backend.ts';
import type { Distribution } from './distribution.ts';

/** For how long after its start a node may wait. Items that never come must not stall a rollout. */
const WAIT_MS = 60_000;
/** A node may lack this much for each item that it has. A busy list is never quite even. */
const TOLERANCE = 0.05;

/**
 * Keeps a node that has just started from being ready until it has its shares. A rollout stops the
 * next node as soon as this one is ready, and the items of both would pile up on the rest.
 */
export class FirstShares {
  readonly #backend: NodeBackend;
  readonly #endMs: number;
  /** The distributions with which the node has been ready. Their later moves do not count. */
  readonly #settled = new Set<string>();

  constructor(backend: NodeBackend) {
    this.#backend = backend;
    this.#endMs = ms(backend.runtime.elapsedUs()) + WAIT_MS;
  }

  /** The node's health, with the shares that it still waits for. */
  health(health: Health, distributions: ReadonlyMap<string, Distribution>): Health {
    const backend = this.#backend;
    const mayWait =
      backend.settings.role !== 'member' && ms(backend.runtime.elapsedUs()) < this.#endMs;
    if (!health.ready || !mayWait) return health;
    const reasons: string[] = [];
    for (const [name, distribution] of distributions) {
      if (this.#settled.has(name)) continue;
      const { due, status } = distribution;
      if (due > TOLERANCE * status.held)
        reasons.push(
          `this node has just started; it holds ${status.held} of its ${status.held + due} items of '${name}', and waits up to a minute for the rest`,
        );
      // The health from another thread can be ahead of the members and their shares.
      else if (!['joining', 'alone'].includes(backend.state())) this.#settled.add(name);
    }
    if (reasons.length === 0) return health;
    return { ...health, ready: false, reasons: [...reasons, ...health.reasons] };
  }
}
