import { basename } from 'node:path';
import { createRandom } from '../../src/common/random.ts';
import type { Disk, OpenFile } from '../../src/platform/storage/disk.ts';

/** Smaller than any real sector, so that short writes are torn, too. */
const SECTOR = 64;

interface Inode {
  readonly number: bigint;
  cached: Buffer;
  durable: Buffer;
  /** Sectors that the next sync writes. A failed sync forgets them, as Linux does. */
  readonly dirty: Set<number>;
}

export const errno = (code: string) => Object.assign(new Error(`${code}: injected`), { code });

const resized = (bytes: Buffer, size: number) => Buffer.concat([bytes, Buffer.alloc(0)], size);

/**
 * One directory on a disk with a page cache. Only syncs make anything durable, and a power cut keeps
 * an arbitrary part of the rest.
 */
export class MemoryDisk implements Disk {
  /** Returns the code with which a call fails, 'short' for a short write, or nothing. */
  fault: (call: string, name: string) => string | undefined = () => undefined;
  /** Runs before each call, which waits for it. */
  before: (call: string, name: string) => Promise<void> | void = () => {};
  /** The size of all files at which the disk is full. */
  capacity = Infinity;
  readonly calls: string[] = [];
  bytesWritten = 0;
  openFiles = 0;
  mostAtOnce = 0;
  #atOnce = 0;
  #inodes = 0n;
  readonly #names = new Map<string, Inode>();
  #durableNames = new Map<string, Inode>();

  constructor(files: Record<string, Buffer | string> = {}) {
    for (const [name, content] of Object.entries(files)) this.put(name, content);
  }

  get files(): Record<string, Buffer> {
    return Object.fromEntries(
      [...this.#names].map(([name, { cached }]) => [name, Buffer.from(cached)]),
    );
  }

  get used(): number {
    return [...this.#names.values()].reduce((sum, { cached }) => sum + cached.length, 0);
  }

  put(name: string, content: Buffer | string): void {
    const inode = this.#create(name);
    inode.cached = Buffer.from(content);
    inode.durable = Buffer.from(content);
    this.#durableNames.set(name, inode);
  }

  /** The disk as it is found after a power cut at this moment. */
  afterPowerCut(seed: number): MemoryDisk {
    const random = createRandom(seed);
    const either = <T>(a: T, b: T) => (random.below(2) === 0 ? a : b);
    const found = new MemoryDisk();
    for (const name of new Set([...this.#names.keys(), ...this.#durableNames.keys()])) {
      const inode = either(this.#names, this.#durableNames).get(name);
      if (inode === undefined) continue;
      const { cached, durable } = inode;
      const content = resized(durable, either(cached, durable).length);
      for (let at = 0; at < Math.min(content.length, cached.length); at += SECTOR)
        if (either(true, false)) cached.copy(content, at, at, at + SECTOR);
      found.put(name, content);
    }
    return found;
  }

  open(path: string, flags: string): Promise<OpenFile> {
    const name = basename(path);
    return this.#call(flags === 'w' ? 'create' : 'open', name, () => {
      const inode = flags === 'w' || path === '/state' ? null : this.#existing(path);
      this.openFiles += 1;
      return this.#handle(name, inode ?? this.#create(flags === 'w' ? name : null));
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.#call('rename', basename(to), () => {
      this.#names.set(basename(to), this.#existing(from));
      this.#names.delete(basename(from));
    });
  }

  unlink(path: string): Promise<void> {
    return this.#call('unlink', basename(path), () => {
      this.#existing(path);
      this.#names.delete(basename(path));
    });
  }

  list(): Promise<string[]> {
    return this.#call('list', '', () => [...this.#names.keys()]);
  }

  inode(path: string): Promise<bigint> {
    return this.#call('inode', basename(path), () => this.#existing(path).number);
  }

  #existing(path: string): Inode {
    const inode = this.#names.get(basename(path));
    if (inode === undefined) throw errno('ENOENT');
    return inode;
  }

  #create(name: string | null): Inode {
    const empty = Buffer.alloc(0);
    const inode = {
      number: (this.#inodes += 1n),
      cached: empty,
      durable: empty,
      dirty: new Set<number>(),
    };
    if (name !== null) this.#names.set(name, inode);
    return inode;
  }

  async #call<T>(call: string, name: string, run: (isShort: boolean) => T, onFault = () => {}) {
    this.mostAtOnce = Math.max(this.mostAtOnce, (this.#atOnce += 1));
    try {
      await this.before(call, name);
      this.calls.push(call);
      const fault = this.fault(call, name);
      if (fault === undefined || fault === 'short') return run(fault === 'short');
      onFault();
      throw errno(fault);
    } finally {
      this.#atOnce -= 1;
    }
  }

  #handle(name: string, inode: Inode): OpenFile {
    let isOpen = true;
    const call = <T>(what: string, run: (isShort: boolean) => T, onFault?: () => void) =>
      isOpen ? this.#call(what, name, run, onFault) : Promise.reject(errno('EBADF'));
    const touch = (from: number, to: number) => {
      for (let at = from - (from % SECTOR); at < to; at += SECTOR) inode.dirty.add(at);
    };
    return {
      read: (into, offset, length, at) =>
        call('read', () => ({
          bytesRead: inode.cached.subarray(at, at + length).copy(into, offset),
        })),
      write: (from, offset, length, at) =>
        call('write', (isShort) => {
          const room = inode.cached.length - at + Math.max(0, this.capacity - this.used);
          const bytesWritten = Math.min(isShort ? Math.ceil(length / 2) : length, room);
          if (bytesWritten <= 0) throw errno('ENOSPC');
          const end = at + bytesWritten;
          if (end > inode.cached.length) inode.cached = resized(inode.cached, end);
          from.copy(inode.cached, at, offset, offset + bytesWritten);
          touch(at, end);
          this.bytesWritten += bytesWritten;
          return { bytesWritten };
        }),
      truncate: (length) =>
        call('truncate', () => {
          inode.cached = resized(inode.cached, length);
          touch(length, length);
        }),
      datasync: () =>
        call(
          'datasync',
          () => {
            if (inode.durable.length !== inode.cached.length)
              inode.durable = resized(inode.durable, inode.cached.length);
            for (const at of inode.dirty)
              if (at < inode.cached.length) inode.cached.copy(inode.durable, at, at, at + SECTOR);
            inode.dirty.clear();
          },
          () => inode.dirty.clear(),
        ),
      sync: () => call('sync', () => void (this.#durableNames = new Map(this.#names))),
      close: () => {
        if (isOpen) this.openFiles -= 1;
        isOpen = false;
        return Promise.resolve();
      },
    };
  }
}
