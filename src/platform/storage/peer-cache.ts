import { type Address, parseAddress } from '../../common/address.ts';
import { REMEMBERED_MAX } from '../../common/limits.ts';
import type { Logger } from '../../common/logger.ts';
import { isRunning } from '../../common/member.ts';
import { areSiblings } from '../../common/names/siblings.ts';
import type { LocalNode } from '../../node/local-node.ts';
import { type Disk, attempt, readText, replaceFile } from './disk.ts';
import type { StateFiles } from './state-files.ts';
import { realTime } from '../real-time.ts';

export { REMEMBERED_MAX };

/** How soon a change of the members is written. */
const WRITE_AFTER_MS = 1_000;

type Followed = Pick<LocalNode, 'name' | 'members' | 'events'>;

/**
 * Saves the addresses of known members in the state directory. With them a node finds its cluster
 * again if all its seeds are gone, or after a split that lasted longer than failed members are
 * remembered. The file is optional: if it cannot be read or written, the node logs that and goes
 * on.
 */
export class PeerCache {
  readonly #disk: Disk;
  readonly #files: StateFiles;
  readonly #logger: Logger;
  readonly #enqueue: (operation: () => Promise<void>) => Promise<void>;
  #kept: readonly Address[] = [];
  /** The seeds with which those addresses were learnt; null if they are not known. */
  #keptFor: readonly unknown[] | null = null;
  #seeds: readonly string[] = [];
  /** The addresses may be those of another cluster than the one that the seeds mean. */
  #areForeign = false;
  #written: string | null = null;
  /** A write waits for its turn. It takes the latest addresses, so no second one need wait. */
  #isQueued = false;
  #node: Followed | null = null;
  #timer: NodeJS.Timeout | null = null;

  /** @param enqueue Runs an operation when no other one uses the disk. */
  constructor(
    disk: Disk,
    files: StateFiles,
    logger: Logger,
    enqueue: (operation: () => Promise<void>) => Promise<void>,
  ) {
    this.#disk = disk;
    this.#files = files;
    this.#logger = logger;
    this.#enqueue = enqueue;
  }

  async load(): Promise<void> {
    const { peers: file, earlier } = this.#files;
    try {
      this.#written = await readText(this.#disk, file);
      const text = this.#written ?? (await readText(this.#disk, earlier.peers)) ?? '[]';
      const kept: unknown = JSON.parse(text);
      if (!Array.isArray(kept)) return;
      const seeds: unknown = Object(kept.at(-1)).seeds;
      if (Array.isArray(seeds)) this.#keptFor = seeds;
      this.#kept = kept
        .flatMap((address: unknown) =>
          typeof address === 'string' ? (parseAddress(address) ?? []) : [],
        )
        .slice(0, REMEMBERED_MAX);
    } catch (error) {
      this.#logger.warn({ file, error: String(error) }, `${file} cannot be read`);
    }
  }

  /**
   * Returns the remembered addresses. After a change of the seeds, they count only if a seed is
   * among them: a copy of a machine that gets other seeds, as for staging, must not return to the
   * original's cluster.
   *
   * @param found The addresses of the `seeds`.
   */
  read(seeds: readonly string[] = [], found: readonly Address[] = []): readonly Address[] {
    this.#seeds = [...new Set(seeds)].sort();
    const areNew = seeds.length > 0 && this.#seeds.join() !== (this.#keptFor ?? this.#seeds).join();
    const areForeign =
      areNew && this.#kept.length > 0 && !found.some((address) => this.#kept.includes(address));
    if (areForeign && !this.#areForeign)
      this.#logger.info(
        { file: this.#files.peers },
        `no seed leads to a member that this node remembers, so it asks only its seeds; to return to that cluster, add a seed such as ${this.#kept[0]}`,
      );
    this.#areForeign = areForeign;
    return areForeign ? [] : this.#kept;
  }

  /** A remembered address that the last `read` has left out, because the seeds have changed. */
  get dropped(): Address | undefined {
    return this.#areForeign ? this.#kept[0] : undefined;
  }

  /** Keeps the file up to date. Former members stay in it until their place is needed. */
  follow(node: Followed): void {
    this.#node = node;
    const soon = (): void => {
      if (this.#node !== null)
        this.#timer ??= realTime.setTimeout(() => this.#update(), WRITE_AFTER_MS).unref();
    };
    node.events.on('joined', soon);
    node.events.on('updated', soon); // a member's address may have changed
    soon();
  }

  /** Writes what is still due, and stops following the node. */
  close(): void {
    if (this.#timer !== null) {
      realTime.clearTimeout(this.#timer);
      this.#update();
    }
    this.#node = null;
  }

  #update(): void {
    this.#timer = null;
    const node = this.#node!;
    const others = node
      .members()
      .filter((member) => member.name !== node.name && isRunning(member));
    const running = others.map(({ address }) => address);
    // Adopt new seeds only once they have led to another machine, because they may be a typo.
    if (others.some(({ name }) => !areSiblings(name, node.name))) {
      if (this.#areForeign) this.#kept = [];
      this.#areForeign = false;
      this.#keptFor = this.#seeds;
    }
    if (this.#areForeign) return;
    this.#kept = [...new Set([...running, ...this.#kept])].slice(0, REMEMBERED_MAX);
    if (this.#isQueued) return;
    this.#isQueued = true;
    void this.#enqueue(() => this.#write());
  }

  async #write(): Promise<void> {
    this.#isQueued = false;
    // Store the seeds as an object among the addresses: every release skips a non-string entry.
    const seeds = this.#keptFor === null ? [] : [{ seeds: this.#keptFor }];
    const text = JSON.stringify([...this.#kept, ...seeds]);
    if (text === this.#written) return; // most updates are about tags
    const { peers: file, earlier } = this.#files;
    try {
      await replaceFile(this.#disk, file, [Buffer.from(text)]);
      if (this.#written === null) await attempt(this.#disk.unlink(earlier.peers));
      this.#written = text;
    } catch (error) {
      this.#logger.warn({ file, error: String(error) }, `${file} cannot be written`);
    }
  }
}
