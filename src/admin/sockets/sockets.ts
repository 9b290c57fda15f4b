import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  accessSync,
  chmodSync,
  constants,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
} from 'node:fs';
import type { Server } from 'node:http';
import { type ListenOptions, connect } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { BellwetherError } from '../../common/errors.ts';
import { messageOf } from '../../common/call-safely.ts';
import { percentDecoded } from '../../common/parse.ts';
import { givenName } from '../../common/replicas.ts';
import { HAS_PIPES, createPipe, endpointOf, pipeDirectory, removePipe } from './named-pipes.ts';

/** For agents of root, and of services with `RuntimeDirectory=bellwether` in their systemd unit. */
export const SYSTEM_DIRECTORY =
  process.platform === 'darwin' ? '/var/run/bellwether' : '/run/bellwether';
/** For other agents: `/tmp/bellwether-UID`. Not /run/user, which is deleted at logout. */
const TMP = '/tmp';
const USER_PREFIX = 'bellwether-';
const SUFFIX = '.sock';
const SIBLING_SUFFIX = /~\d+$/;

/** Bytes that every system allows in the path of a Unix socket. Node silently cuts off the rest. */
const PATH_MAX_BYTES = 103;

const OWN_MODE = 0o600;
/** Only a lease socket is open to the group. */
const LEASE_MODE = 0o660;
/** A client that finds the queue of new connections full gets an error, and does not wait. */
const BACKLOG = 4_096;

const userId = (): number => process.geteuid?.() ?? -1;

/** Why the path cannot be that of a socket; null if it can. */
export function pathProblem(path: string): string | null {
  const bytes = Buffer.byteLength(path);
  return HAS_PIPES || bytes <= PATH_MAX_BYTES
    ? null
    : `the path of a Unix socket may have ${PATH_MAX_BYTES} bytes; "${path}" has ${bytes}`;
}

/** The socket of an agent without `--socket`. @throws Error if no directory for it can be used. */
export function defaultSocket(name: string, cluster: string): string {
  const file = `${encodeURIComponent(name)}${cluster === 'default' ? '' : `@${encodeURIComponent(cluster)}`}${SUFFIX}`;
  return join(ownDirectory(), file);
}

/** Where one process of a machine listens if all are given `path`. A sibling appends `~PORT`. */
export const socketOfProcess = (path: string, member: string, machineNode: string): string =>
  member === machineNode ? path : path + (SIBLING_SUFFIX.exec(member)?.[0] ?? '');

/** The sockets at which siblings of the process at `path` listen. */
export async function siblingSockets(path: string): Promise<readonly string[]> {
  const paths = filesIn(dirname(path))
    .map((file) => join(dirname(path), file))
    .filter((other) => other !== path && other.replace(SIBLING_SUFFIX, '') === path);
  const states = await Promise.all(paths.map(stateOf));
  return paths.filter((_, i) => states[i] !== 'dead');
}

/** A replica's default socket has its name, so each start has another. These are the others. */
async function otherStarts(path: string, state: 'live' | 'dead'): Promise<readonly string[]> {
  const lasting = (file: string): string => file.replace(/^[^@]*(?=(@.*)?\.sock$)/, givenName);
  const own = basename(path);
  if (lasting(own) === own) return [];
  const paths = filesIn(dirname(path))
    .filter((file) => ![own, lasting(own)].includes(file) && lasting(file) === lasting(own))
    .map((file) => join(dirname(path), file));
  const states = await Promise.all(paths.map(stateOf));
  return paths.filter((_, i) => states[i] === state);
}

/** Where the agent that had this socket listens now. That changes only when a replica restarts. */
export async function presentSocket(path: string): Promise<string> {
  const [later] = await otherStarts(path, 'live');
  return later !== undefined && (await stateOf(path)) === 'dead' ? later : path;
}

/** Removes what killed starts of a replica have left, or a crash loop would fill the directory. */
export async function removeEarlierSockets(path: string): Promise<void> {
  for (const earlier of await otherStarts(path, 'dead'))
    try {
      if (lstatSync(earlier).isSocket()) rmSync(earlier);
    } catch {
      // The file is gone, or stays for the next start to try.
    }
}

function ownDirectory(): string {
  if (HAS_PIPES) {
    mkdirSync(pipeDirectory(), { recursive: true });
    return pipeDirectory();
  }
  if (canUse(SYSTEM_DIRECTORY)) return SYSTEM_DIRECTORY;
  return makeOwn(userDirectory());
}

const userDirectory = (): string => join(TMP, `${USER_PREFIX}${userId()}`);

function makeOwn(directory: string): string {
  mkdirSync(directory, { recursive: true, mode: 0o755 });
  if (!isOwn(directory)) throw new Error(`another user may write to ${directory}`);
  return directory;
}

/**
 * Creates the directory of a default socket again. Any other one belongs to the operator, who knows
 * its owner and mode.
 *
 * @throws Error if another user has made it meanwhile.
 */
export function restoreDirectory(path: string): void {
  const directory = dirname(path);
  if (directory === SYSTEM_DIRECTORY) canUse(directory);
  else if (directory === userDirectory()) makeOwn(directory);
}

/** The flag or option with which users choose the path of a socket. */
export type SocketSetting = '--socket' | '--lease-socket' | 'the option socket of serveAdmin';

/** The details of the warning `no-socket`, which always says how to get one. */
export function noSocket(error: unknown, setting: SocketSetting): { readonly message: string } {
  const cause = messageOf(error);
  const advice = `choose a path in a writable directory with ${setting}`;
  return { message: cause.endsWith(setting) ? cause : `${cause}; ${advice}` };
}

/**
 * Serves at that path for this user and root, and with `--lease-socket` also for this group.
 *
 * @returns A function that removes the file, unless another has taken its place.
 * @throws BellwetherError `ERR_BIND`
 */
export async function listenAt(
  server: Server,
  path: string,
  setting: SocketSetting = '--socket',
): Promise<() => void> {
  const problem = pathProblem(path);
  if (problem !== null) throw new BellwetherError('ERR_BIND', problem, { path });
  const state = await stateOf(path);
  if (state !== 'dead') {
    const message =
      state === 'live'
        ? `another agent takes commands at ${path}`
        : `this user may not use ${path}`;
    throw new BellwetherError('ERR_BIND', `${message}; choose another path with ${setting}`, {
      path,
    });
  }
  try {
    if (!HAS_PIPES)
      return await bindPrivately(
        server,
        path,
        setting === '--lease-socket' ? LEASE_MODE : OWN_MODE,
      );
    const pipe = createPipe(path);
    await listen(server, { path: pipe });
    return () => removePipe(path, pipe);
  } catch (error) {
    // The end of the system's message names a temporary path.
    const cause = messageOf(error).replace(/, (mkdir|rename) '.*/s, '');
    throw new BellwetherError('ERR_BIND', `cannot serve the socket ${path}: ${cause}`, { path });
  }
}

/** Binds in this process. A worker of `node:cluster` would otherwise let its primary do it. */
export async function listen(server: Server, options: ListenOptions): Promise<void> {
  server.listen({ ...options, exclusive: true });
  // A callback of `listen` would stay after a failure, and some callers try again and again.
  await once(server, 'listening');
}

/**
 * Binds in a directory that others cannot enter, and moves the socket out once it has its mode. A
 * chmod in place would leave it open for a moment. A umask would also apply to the files that a
 * service's other threads create meanwhile, and a worker thread cannot set one.
 */
async function bindPrivately(server: Server, path: string, mode: number): Promise<() => void> {
  // The names are short, because the length of a socket's path is limited.
  const directory = join(dirname(path), `.${randomBytes(3).toString('base64url')}`);
  const bound = join(directory, 's');
  mkdirSync(directory, { mode: 0o700 });
  try {
    await listen(server, { path: bound, backlog: BACKLOG });
    chmodSync(bound, mode);
    // An agent that was killed leaves its socket behind.
    if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === false)
      throw new Error('another file has this name');
    const { ino } = lstatSync(bound);
    renameSync(bound, path);
    return () => {
      try {
        if (lstatSync(path).ino === ino) rmSync(path);
      } catch {
        // The file is gone, or stays as that of a killed agent would.
      }
    };
  } catch (error) {
    if (server.listening) server.close();
    throw error;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Whether an agent answers at a socket. `denied`: this user may not ask it. */
async function stateOf(path: string): Promise<'live' | 'denied' | 'dead'> {
  return new Promise((resolve) => {
    const socket = connect({ path: endpointOf(path) })
      .once('connect', () => {
        socket.destroy();
        resolve('live');
      })
      .once('error', ({ code }: NodeJS.ErrnoException) =>
        resolve(code === 'EACCES' || code === 'EPERM' ? 'denied' : 'dead'),
      );
  });
}

/** An agent that runs on this machine. */
export interface LocalAgent {
  /** The node's name, with `@CLUSTER` unless that is `default`. */
  readonly name: string;
  readonly path: string;
  /** Whether this user may send it requests. */
  readonly isOpen: boolean;
}

/** The agents that this user can see. Root sees all. */
export async function localAgents(): Promise<readonly LocalAgent[]> {
  const paths = agentDirectories().flatMap((directory) =>
    filesIn(directory).map((file) => join(directory, file)),
  );
  const agents = await Promise.all(
    paths
      .filter((path) => path.endsWith(SUFFIX) && !isLeaseSocket(path))
      .map(async (path) => ({ name: nameOf(path), path, state: await stateOf(path) })),
  );
  return agents
    .filter(({ state }) => state !== 'dead')
    .map(({ name, path, state }) => ({ name, path, isOpen: state === 'live' }));
}

function agentDirectories(): readonly string[] {
  if (HAS_PIPES) return [pipeDirectory()];
  const ofUsers = filesIn(TMP).filter((file) => file.startsWith(USER_PREFIX));
  // Another user could have made a directory that looks like an agent's. Only root looks there,
  // and asks `untrustedOwner` before it relies on an answer.
  const directories = ofUsers
    .map((file) => join(TMP, file))
    .filter((directory) => userId() === 0 || isOwn(directory));
  return [SYSTEM_DIRECTORY, ...directories];
}

const nameOf = (path: string): string => percentDecoded(basename(path, SUFFIX));

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** Creates the directory if possible. @returns Whether this user can put files there. */
function canUse(directory: string): boolean {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o755 });
    accessSync(directory, constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Whether only this user may write to the directory. A link to a directory does not count. */
function isOwn(directory: string): boolean {
  const found = lstatSync(directory, { throwIfNoEntry: false });
  return found?.isDirectory() === true && found.uid === userId() && (found.mode & 0o022) === 0;
}

/** A lease socket may lie beside the agent's own, and must not count as a second agent. */
function isLeaseSocket(path: string): boolean {
  try {
    return (lstatSync(path).mode & 0o777) === LEASE_MODE;
  } catch {
    return false;
  }
}
