import { ms } from '../../common/clocks.ts';
import type { NodeDriver } from '../driver/driver.ts';

interface Link {
  /** The tests that wait for this link. */
  readonly waiting: Set<() => void>;
  readonly endsOfTries: (() => void)[];
  last: { readonly by: () => void; readonly atMs: number } | null;
}

/** One caller's test of one link. */
export interface LinkTest {
  /** Sends a try, unless another test of this link has sent one within `apartMs`. */
  tryOnce(waitMs: number, apartMs: number): void;
  end(): void;
}

const linksByDriver = new WeakMap<NodeDriver, Map<string, Link>>();

/**
 * Begins a test of the link between `node` and `relay`. Tests that overlap share their tries,
 * because each unanswered try takes one of the relay's places, which failure detection needs too.
 *
 * @internal
 */
export function beginLinkTest(
  driver: NodeDriver,
  node: string,
  relay: string,
  onReached: () => void,
): LinkTest {
  const links = linksByDriver.getOrInsert(driver, new Map<string, Link>());
  const key = JSON.stringify([node, relay]);
  const link: Link = links.getOrInsert(key, { waiting: new Set(), endsOfTries: [], last: null });
  link.waiting.add(onReached);
  const tellAll = (): void => {
    link.last = null;
    for (const tell of link.waiting) tell();
  };
  return {
    tryOnce: (waitMs, apartMs) => {
      const atMs = ms(driver.runtime.elapsedUs());
      const { last } = link;
      if (last !== null && last.by !== onReached && atMs < last.atMs + apartMs) return;
      link.last = { by: onReached, atMs };
      link.endsOfTries.push(driver.membership.testLink(relay, node, waitMs, tellAll));
      // Tests may go on overlapping for days, so tries that have had their wait are forgotten.
      if (link.endsOfTries.length > Math.round(waitMs / apartMs)) link.endsOfTries.shift()!();
    },
    end: () => {
      link.waiting.delete(onReached);
      if (link.waiting.size > 0) return;
      links.delete(key);
      for (const end of link.endsOfTries) end();
    },
  };
}
