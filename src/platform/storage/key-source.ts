// Where a node's keys come from, and who else can read them. The application's thread asks that
// before the node starts, so this file loads none of the encryption.
import { access, constants, realpath, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Address, isLoopback } from '../../common/address.ts';
import { hasConsent } from '../input/consent.ts';
import { readPath } from '../input/typed-text.ts';
import { mountOf } from './mounts.ts';

export interface KeyOptions {
  readonly keys?: readonly Uint8Array[] | undefined;
  readonly keyFile?: string | undefined;
}

/**
 * The keys from the environment. They are always removed from it, so that child processes do not
 * inherit them.
 */
let fromEnvironment: string | undefined;
export function secretInEnvironment(): string | undefined {
  fromEnvironment = process.env['BELLWETHER_KEY'] ?? fromEnvironment;
  delete process.env['BELLWETHER_KEY'];
  return fromEnvironment;
}

/** The file from which the keys are read; undefined if they come from elsewhere, or there are none. */
export function keyFileOf({ keys, keyFile }: KeyOptions): string | undefined {
  if (keys !== undefined) return undefined;
  const named = process.env['BELLWETHER_KEY_FILE'];
  return keyFile ?? (named === undefined ? undefined : readPath(named));
}

export const hasKey = (options: KeyOptions): boolean =>
  (options.keys ?? keyFileOf(options) ?? process.env['BELLWETHER_KEY'] ?? fromEnvironment) !==
  undefined;

/** Whether the node takes its user's private key. */
export const needsPrivateKey = (
  options: KeyOptions & { readonly insecure?: boolean | undefined },
  bind: Address,
): boolean => !hasKey(options) && isLoopback(bind) && !hasConsent(options, 'insecure');

/** Whether every user can reach this file and read it. False if that cannot be told. */
export async function mayAllRead(file: string): Promise<boolean> {
  if (process.platform === 'win32') return false; // there, the mode says nothing about other users
  try {
    const stats = await stat(file);
    if (!stats.isFile() || (stats.mode & constants.S_IROTH) === 0) return false;
    for (let path = await realpath(file); path !== '/'; path = dirname(path))
      if (((await stat(dirname(path))).mode & constants.S_IXOTH) === 0) return false;
    return true;
  } catch {
    return false; // reading the file reports the cause
  }
}

/**
 * Whether a file was mounted read-only for this process, as the secrets of Docker and Kubernetes
 * are. A machine's own files look like that too if its root is read-only, or under a unit with
 * `ProtectSystem`, but its other users read them there.
 */
export async function isMountedSecret(file: string): Promise<boolean> {
  if (process.env['INVOCATION_ID'] !== undefined) return false; // systemd sets it for a unit
  // Linux answers EACCES in place of EROFS to a user who could not write the file anyway.
  const mount = await mountOf(file);
  if (mount !== null)
    return mount.options.includes('ro') && (mount.point !== '/' || mount.type.includes('overlay'));
  return access(file, constants.W_OK).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'EROFS',
  );
}
