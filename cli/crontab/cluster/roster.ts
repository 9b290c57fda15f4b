import type { AgentNode } from '../../../src/admin/agent-node.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { BellwetherError } from '../../../src/common/errors.ts';
import { pause } from '../../../src/node/waiting.ts';

/** The size of a page: the longest value that voters of every release can store. */
const PAGE_BYTES = 256;
const AGAIN_MS = 2_000;

/** Removes a line's schedule. @returns False if that must be tried again. */
type Remove = (name: string, over: AbortSignal) => Promise<boolean>;

function unlessNoRoom(error: BellwetherError): void {
  if (error.code !== 'ERR_NO_STATE_DIR' && error.code !== 'ERR_FULL') throw error;
}

/**
 * Stores the names of a crontab's lines on the voters. The active machine learns from them which
 * records to remove, even if the file was edited while no machine ran it.
 *
 * The names are separated by spaces, and are the saved values of the locks `ELECTION/lines-0`,
 * `ELECTION/lines-1` and so on. A page that ends with a space is followed by another page.
 */
export class Roster {
  readonly #on: Pick<AgentNode, 'node' | 'backend'>;
  readonly #election: string;
  readonly #remove: Remove;
  /**
   * The names that this machine has seen and not yet removed. They are the fallback if the voters
   * cannot save the pages.
   */
  #known: ReadonlySet<string> = new Set();

  constructor(on: Pick<AgentNode, 'node' | 'backend'>, election: string, remove: Remove) {
    this.#on = on;
    this.#election = election;
    this.#remove = remove;
  }

  /** Stores these names, and removes the schedules of all others. It tries until `over` aborts. */
  async keepOnly(names: readonly string[], over: AbortSignal): Promise<void> {
    this.#known = this.#known.union(new Set(names));
    while (!over.aborted && !this.#on.backend.closing.signal.aborted) {
      try {
        return await this.#try(names, over);
      } catch (error) {
        if (!(error instanceof BellwetherError) && !over.aborted) throw error;
      }
      await pause(this.#on.backend, AGAIN_MS, over);
    }
  }

  async #try(names: readonly string[], over: AbortSignal): Promise<void> {
    const stored = await this.#read(over);
    const before = new Set(stored.join('').split(' ').filter(Boolean)).union(this.#known);
    // The new names are stored first, because a removal may wait for a run that takes hours.
    const withNew = await this.#write(stored, [...before], over);
    let gone = [...before.difference(new Set(names))];
    while (gone.length > 0) {
      over.throwIfAborted();
      const isRemoved = await Promise.all(gone.map((name) => this.#remove(name, over)));
      gone = gone.filter((_, i) => !isRemoved[i]);
      if (gone.length > 0) await pause(this.#on.backend, AGAIN_MS, over);
    }
    over.throwIfAborted();
    this.#known = new Set(names);
    await this.#write(
      withNew,
      [...before].filter((name) => this.#known.has(name)),
      over,
    );
  }

  async #read(over: AbortSignal): Promise<string[]> {
    const pages: string[] = [];
    do pages.push((await this.#withPage(pages.length, (lock) => lock.saved(), over)) ?? '');
    while (pages.at(-1)!.endsWith(' '));
    return pages;
  }

  /** Writes the last page first, so that no page points to one that does not exist yet. */
  async #write(
    stored: readonly string[],
    names: readonly string[],
    over: AbortSignal,
  ): Promise<string[]> {
    const pages = [''];
    for (const name of names) {
      if (pages.at(-1)!.length + name.length >= PAGE_BYTES) pages.push('');
      pages[pages.length - 1] += `${name} `;
    }
    pages.push(pages.pop()!.trimEnd());
    for (const [i, page] of [...pages.entries()].reverse())
      if (page !== stored[i])
        await this.#withPage(i, (lock) => lock.save(page).catch(unlessNoRoom), over);
    for (let i = pages.length; i < stored.length; i += 1)
      await this.#withPage(i, (lock) => lock.deleteSaved(), over);
    return pages;
  }

  #withPage<T>(i: number, use: (lock: Lease) => Promise<T>, signal: AbortSignal): Promise<T> {
    return this.#on.node.withLock(`${this.#election}/lines-${i}`, use, { signal });
  }
}
