import type { AgentNode } from '../../../src/admin/agent-node.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { BellwetherError } from '../../../src/common/errors.ts';
import { pause } from '../../../src/node/waiting.ts';

/** What voters of every release can store in one value. */
const PAGE_BYTES = 256;
const AGAIN_MS = 2_000;

/** Removes a line's schedule. @returns False if that must be tried again. */
type Remove = (name: string, over: AbortSignal) => Promise<boolean>;

function unlessNoRoom(error: BellwetherError): void {
  if (error.code !== 'ERR_NO_STATE_DIR' && error.code !== 'ERR_FULL') throw error;
}

/**
 * The names of a crontab's lines, as the voters keep them. So the active machine knows which
 * records to remove, also if the file was edited while no machine ran it.
 *
 * The names are the saved values of the locks `ELECTION/lines-0`, `ELECTION/lines-1` and so on,
 * separated by spaces. A value that ends with a space has a further one after it.
 */
export class Roster {
  readonly #on: Pick<AgentNode, 'node' | 'backend'>;
  readonly #election: string;
  readonly #remove: Remove;
  /** The names that this machine has not removed. They serve where the voters can save nothing. */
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
    // The new names come first, because a removal may wait for a run that takes hours.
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

  /** Writes from the end, so that no page announces one that is not there yet. */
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
