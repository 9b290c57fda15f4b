import { lstatSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { SYSTEM_DIRECTORY } from './sockets.ts';

/** systemd takes the accounts of `DynamicUser=` from this range. */
const isDynamic = (uid: number): boolean => uid >= 61_184 && uid <= 65_519;

/**
 * Any user can start an agent that is a cluster of its own, and says yes to everything. So root
 * relies only on agents of root, of a system account, and of the user who called `sudo`.
 *
 * @param named A socket that root has chosen. Its owner is trusted too.
 * @returns Who else owns this socket or its directory; null if nobody does, or if we are not root.
 */
export function untrustedOwner(path: string, named?: string): string | null {
  if (process.geteuid?.() !== 0) return null;
  const chosen = named === undefined ? [] : ownersOf(named);
  const isTrusted = (uid: number): boolean =>
    uid === 0 ||
    chosen.includes(uid) ||
    String(uid) === process.env['SUDO_UID'] ||
    // A directory service may give such numbers to people, who cannot write there.
    (isDynamic(uid) && dirname(path) === SYSTEM_DIRECTORY) ||
    uid < firstOrdinaryUid();
  const uid = ownersOf(path).find((each) => !isTrusted(each));
  if (uid === undefined) return null;
  const name = new RegExp(`^([^:\n]+):[^:\n]*:${uid}:`, 'm').exec(textOf('/etc/passwd'))?.[1];
  return name === undefined ? `the user ${uid}` : `the user ${name} (${uid})`;
}

/** The owner of a directory can replace what is in it. */
const ownersOf = (path: string): readonly number[] =>
  [path, dirname(path)].flatMap((each) => lstatSync(each, { throwIfNoEntry: false })?.uid ?? []);

function firstOrdinaryUid(): number {
  const given = /^\s*UID_MIN\s+(\d+)/m.exec(textOf('/etc/login.defs'))?.[1];
  return Number(given ?? (process.platform === 'darwin' ? 500 : 1_000));
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
