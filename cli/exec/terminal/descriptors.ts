import { constants, lstatSync, readdirSync, readlinkSync } from 'node:fs';

interface Descriptor {
  readonly fd: number;
  readonly target: string;
  readonly isWritable: boolean;
}

/**
 * The `stdio` that gives a child all descriptors of the caller, such as that of `3>log`. Node.js
 * would close them. Call this before the process opens files or sockets of its own.
 */
export function inheritedDescriptors(): (number | 'ignore')[] {
  const all = descriptorsOf(process.pid);
  const ofCaller = new Set(descriptorsOf(process.ppid).map(({ target }) => target));
  // An event loop has anonymous descriptors, and both ends of some pipes. `make -j` passes both too.
  const isOfNode = ({ target, isWritable }: Descriptor): boolean =>
    target.startsWith('anon_inode:') ||
    (target.startsWith('pipe:') &&
      !ofCaller.has(target) &&
      all.some((other) => other.target === target && other.isWritable !== isWritable));
  const passed = new Set([0, 1, 2, ...all.filter((one) => !isOfNode(one)).map(({ fd }) => fd)]);
  return Array.from({ length: Math.max(...passed) + 1 }, (_, fd) =>
    passed.has(fd) ? fd : 'ignore',
  );
}

function descriptorsOf(pid: number): Descriptor[] {
  try {
    return readdirSync(`/proc/${pid}/fd`).flatMap((name) => describe(pid, Number(name)) ?? []);
  } catch {
    return []; // a process of another user
  }
}

function describe(pid: number, fd: number): Descriptor | null {
  const path = `/proc/${pid}/fd/${fd}`;
  try {
    const isWritable = (lstatSync(path).mode & constants.S_IWUSR) !== 0;
    return { fd, target: readlinkSync(path), isWritable };
  } catch {
    return null; // that of the listing itself
  }
}
