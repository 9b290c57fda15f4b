import type { ClusterNode } from '../../api/cluster-node.ts';
import { byName } from '../../common/text/words.ts';
import { statusOf } from '../views/status-view.ts';

/** A node follows a name for as long as it runs, and each costs it and the voters a little. */
export const FOLLOWED_MAX = 100;
/** The items of distributions leave room for other elections. */
export const ITEMS_MAX = 64;
export const LOOK_EVERY_MS = 5_000;
/** A large cluster's list takes long, so it is asked for less often. */
const REST_FACTOR = 50;

const ALL = new URLSearchParams({ limit: 'all' });
const isItem = (name: string): boolean => /[/#]/.test(name);

/** Makes a node follow the cluster's elections, so that it hears of their leaders. */
export class FollowedElections {
  /** The items of the followed elections whose names are hashes. */
  readonly items = new Map<string, string>();
  readonly #node: ClusterNode;
  readonly #followed = new Set<string>();
  /** The names in the last complete list; null before there was one. */
  #listed: ReadonlySet<string> | null = null;
  #nextMs = -Infinity;

  constructor(node: ClusterNode) {
    this.#node = node;
  }

  /** Asks the voters for new names, unless it has done so lately. */
  async look(): Promise<void> {
    const beganMs = performance.now();
    if (beganMs < this.#nextMs || this.#followed.size >= FOLLOWED_MAX) return;
    this.#nextMs = Infinity;
    try {
      const { elections, isComplete } = await statusOf(this.#node, ALL);
      const names = elections.filter(({ exclusive }) => exclusive).map(({ name }) => name);
      // Most locks are gone by the next look, and would only use up the room.
      this.#follow(names.filter((name) => this.#listed?.has(name) ?? true));
      for (const { name, item } of elections)
        if (item !== undefined && this.#followed.has(name)) this.items.set(name, item);
      if (isComplete && names.length > 0) this.#listed = new Set(names);
    } catch {
      // The node is closing, or too many reports are waiting. The next look makes up for it.
    } finally {
      const tookMs = performance.now() - beganMs;
      this.#nextMs =
        beganMs + Math.min(60_000, Math.max(0.9 * LOOK_EVERY_MS, REST_FACTOR * tookMs));
    }
  }

  #follow(names: readonly string[]): void {
    const followed = this.#followed;
    const fresh = names.filter((name) => !followed.has(name));
    const itemRoom = ITEMS_MAX - [...followed].filter(isItem).length;
    const items = itemRoom > 0 ? fresh.filter(isItem).sort(byName).slice(0, itemRoom) : [];
    const wanted = [...fresh.filter((name) => !isItem(name)).sort(byName), ...items];
    for (const name of wanted.slice(0, FOLLOWED_MAX - followed.size)) {
      followed.add(name);
      this.#node.leader(name);
    }
  }
}
