// The private key of a user's nodes on loopback. They need one because every other user of the
// machine can reach their ports.
import { randomBytes } from 'node:crypto';
import { constants, link, mkdir, open, rm, stat, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { messageOf } from '../../common/call-safely.ts';
import { BellwetherError } from '../../common/errors.ts';
import { SECRET_BYTES } from '../../common/sealing.ts';
import { isSecret } from '../../transport/sealing/secret.ts';

/** Undefined on Windows, where the owner and the mode of a file say nothing. */
const ownUser = (): number | undefined => process.geteuid?.();

/**
 * The first of these files counts. /dev/shm is the same for all who share a loopback interface,
 * whatever their HOME and their /tmp: also for a hardened unit, and for the containers of a pod.
 */
async function placesOf(user: number | undefined): Promise<string[]> {
  const home = user === ownUser() ? await ownHome() : null;
  const atHome = home === null ? [] : [join(home, '.local', 'state', 'bellwether-loopback.key')];
  if (user === undefined) return atHome;
  const name = `bellwether-${user}.key`;
  return [`/dev/shm/${name}`, ...atHome, `/tmp/${name}`];
}

/** After `sudo -E`, HOME is another user's, where root must make no directory. */
async function ownHome(): Promise<string | null> {
  try {
    return ownUser() === undefined || (await stat(homedir())).uid === ownUser() ? homedir() : null;
  } catch {
    return null;
  }
}

/** @returns Null if this user has no key, or if we may not read it. */
export async function findPrivateKey(user = ownUser()): Promise<string | null> {
  for (const file of await placesOf(user)) {
    const key = await read(file, user).catch(() => null);
    if (key !== null) return key;
  }
  return null;
}

/**
 * Finds this user's key, or makes it. It is kept in the first two places that take it, because
 * systemd empties /dev/shm at a logout, when nodes may still run.
 *
 * @throws BellwetherError `ERR_OPTIONS` if no place takes it.
 */
export async function privateKey(): Promise<string> {
  let key = (await findPrivateKey()) ?? randomBytes(SECRET_BYTES).toString('base64url');
  let copies = 0;
  const problems: string[] = [];
  for (const file of await placesOf(ownUser()))
    try {
      const kept = await read(file, ownUser()).catch(() => keep(file, key));
      if (copies === 0) key = kept;
      if ((copies += 1) === 2) break;
    } catch (error) {
      problems.push(`${file}: ${messageOf(error)}`);
    }
  if (copies > 0) return key;
  const problem = `this node has no key, and cannot keep a private one (${problems.join('; ')}); put the output of \`bellwether keygen\` into BELLWETHER_KEY. Or accept that all users of this machine control the cluster, with BELLWETHER_INSECURE=true`;
  throw new BellwetherError('ERR_OPTIONS', problem, { problems: [problem] });
}

/** @returns The key in the file. It differs from `key` if another process has written first. */
async function keep(file: string, key: string): Promise<string> {
  if (!file.startsWith('/dev/')) await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  const draft = `${file}.${randomBytes(8).toString('hex')}`;
  try {
    const flush = process.permission === undefined; // the permission model forbids fsync
    await writeFile(draft, `${key}\n`, { flag: 'wx', mode: 0o600, flush });
    // Unlike a rename, this replaces nothing.
    await link(draft, file).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
  } finally {
    await rm(draft, { force: true });
  }
  return read(file, ownUser());
}

/** Another user may have put a file, a link or a pipe there. */
async function read(file: string, user: number | undefined): Promise<string> {
  const handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const { uid, mode, size } = await handle.stat();
    if (user !== undefined && (uid !== user || (mode & 0o077) !== 0))
      throw new Error('other users own it or may open it');
    const key = size > 0 && size < 1_024 ? (await handle.readFile('utf8')).trim() : '';
    if (!isSecret(key)) throw new Error('it holds no key');
    return key;
  } finally {
    await handle.close();
  }
}
