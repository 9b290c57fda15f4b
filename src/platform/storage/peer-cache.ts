import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Address, parseAddress } from '../../common/address.ts';
import type { Logger } from '../../common/logger.ts';
import type { ClusterNode } from '../../cluster-node.ts';

/** The largest number of addresses in the file. */
export const REMEMBERED_MAX = 64;
/** How soon a change of the members is written. */
const WRITE_AFTER_MS = 1_000;

/**
 * Saves the addresses of known members in the state directory. With them a node finds its cluster
 * again if all its seeds are gone, or after a split that lasted longer than failed members are
 * remembered. The file is optional: if it cannot be read or written, the node logs that and goes
 * on.
 */
export class PeerCache {
  readonly #file: string;
  readonly #logger: Logger;

  /** @param stateDir Must exist. */
  constructor(stateDir: string, cluster: string, name: string, logger: Logger) {
    this.#file = join(
      stateDir,
      `${encodeURIComponent(cluster)}.${encodeURIComponent(name)}.peers.json`,
    );
    this.#logger = logger;
  }

  read(): readonly Address[] {
    try {
      const kept: unknown = JSON.parse(readFileSync(this.#file, 'utf8'));
      if (!Array.isArray(kept)) return [];
      return kept
        .flatMap((address: unknown) =>
          typeof address === 'string' ? (parseAddress(address) ?? []) : [],
        )
        .slice(0, REMEMBERED_MAX);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        this.#logger.warn(
          { file: this.#file, error: String(error) },
          `${this.#file} cannot be read`,
        );
      return [];
    }
  }

  /**
   * Keeps the file up to date until the node is closed. Former members stay in it until their place
   * is needed.
   */
  follow(node: ClusterNode): void {
    let timer: NodeJS.Timeout | null = null;
    let kept: readonly Address[] = this.read();
    let written: string | null = null;
    const write = (): void => {
      timer = null;
      const running = node.members
        .filter(({ name, state }) => name !== node.name && state !== 'failed' && state !== 'left')
        .map(({ address }) => address);
      kept = [...new Set([...running, ...kept])].slice(0, REMEMBERED_MAX);
      const text = JSON.stringify(kept);
      if (text === written) return; // most updates are about tags
      try {
        writeFileSync(`${this.#file}.new`, text, { mode: 0o600 });
        renameSync(`${this.#file}.new`, this.#file); // replaces the file atomically
        written = text;
      } catch (error) {
        this.#logger.warn(
          { file: this.#file, error: String(error) },
          `${this.#file} cannot be written`,
        );
      }
    };
    const soon = (): void => {
      timer ??= setTimeout(write, WRITE_AFTER_MS).unref();
    };
    node.on('joined', soon);
    node.on('updated', soon); // a member's address may have changed
    soon();
    node.on('closed', () => {
      if (timer === null) return;
      clearTimeout(timer);
      write();
    });
  }
}
