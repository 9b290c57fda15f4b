import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { ReleaseDatagrams } from '../../../src/startup/exit/companion.ts';
import type { HeldAddress } from '../address/removal.ts';
import type { Mark } from './marked-processes.ts';
import type { ProcessId } from './process-table.ts';
import type { Suspension } from './stand-in.ts';

/**
 * Messages from exec to its guard: one JSON object per line, over a socket that only these two
 * processes have.
 */
export type ToGuard =
  /**
   * The first message. The options are not arguments of the guard, because a command may be longer
   * than one argument can be.
   */
  | ({ readonly type: 'prepare' } & GuardOptions)
  /** Run the command, with these variables added to its environment. */
  | {
      readonly type: 'start';
      readonly env: Readonly<Record<string, string>>;
      /** Overrides the option, because the agent may have restarted with other timings. */
      readonly stopBeforeMs?: number | undefined;
      /** If set, `lock` starts the command at its terminal, once the guard says `watching`. */
      readonly mark?: Mark | undefined;
    }
  /** `lock` has started the command. */
  | { readonly type: 'spawned'; readonly first: ProcessId }
  /** The process that `lock` was to start has ended, or never began. */
  | { readonly type: 'exited'; readonly isCutShort: boolean }
  /** `lock` stops with its command. The guard refreshes the lease until `resumed`. */
  | ({ readonly type: 'suspended' } & Suspension)
  | { readonly type: 'resumed' }
  /**
   * The answer to `ask-lease`. The lease lasts for `leftMs` from `askedMs`, a time on the guard's
   * clock.
   */
  | { readonly type: 'lease'; readonly askedMs: number; readonly leftMs: number }
  /**
   * Datagrams that release the leases. If exec is killed, the guard sends them after the command
   * has ended.
   */
  | { readonly type: 'release-datagrams'; readonly releaseDatagrams: ReleaseDatagrams }
  /** The floating address that the guard must remove if exec is killed; null: none any more. */
  | { readonly type: 'address'; readonly held: HeldAddress | null }
  /** Pass this signal on to the command. */
  | { readonly type: 'signal'; readonly name: NodeJS.Signals }
  /** Ask the command to end. */
  | { readonly type: 'stop' }
  /** Kill the command. */
  | { readonly type: 'kill' };

export type FromGuard =
  | { readonly type: 'ask-lease'; readonly askedMs: number }
  | { readonly type: 'started'; readonly pid: number }
  /** The guard will end all processes with the mark in time, so `lock` may start the command. */
  | { readonly type: 'watching' }
  /** The command has ended by itself, and the processes that it has left are being stopped. */
  | { readonly type: 'leftovers' }
  /** A scheduled command has ended, and its run goes on with the processes that it has left. */
  | { readonly type: 'background' }
  /**
   * The command has opened another session. Once the process that opened it has ended, exec could
   * not find it by itself.
   */
  | { readonly type: 'session'; readonly id: number }
  | { readonly type: 'failed'; readonly error: string }
  /** No process of the command is left, or it was not started because the lease was ending. */
  | ({ readonly type: 'ended'; readonly wallMs: number } & Ending);

export interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** Why the command was told to end; null if it ended by itself. */
  readonly by: 'deadline' | 'asked' | null;
}

/**
 * Whether a script that has ended with this signal counts as killed. SIGPIPE is a failed write of
 * its own, as under `| grep -q`, and so counts as an exit with an error.
 */
export const isKillSignal = (signal: Ending['signal']): boolean =>
  signal !== null && signal !== 'SIGPIPE';

export interface GuardUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
}

export interface GuardOptions {
  readonly command: readonly string[];
  /** How long before the end of the lease the command is asked to end. */
  readonly stopBeforeMs: number;
  /** How long the command may take to end after it was asked to, if the lease lasts that long. */
  readonly drainMs: number;
  /** Variables of `exec` that the command gets, and the guard does not. */
  readonly withheld?: NodeJS.ProcessEnv;
  /** The path that each start follows anew. Default: the directory of the guard. */
  readonly directory?: string | undefined;
  /**
   * The guard becomes this user before it starts the command. That needs root, and cannot be
   * undone.
   */
  readonly user?: GuardUser | undefined;
  /**
   * Default: a command of `lock`.
   *
   * - `service` should run until it is stopped, so an exit code other than 0 is a crash. A script
   *   may fail and still mean to leave a daemon.
   * - `scheduled` lasts until the processes that it has put into the background have ended.
   */
  readonly kind?: 'service' | 'scheduled' | undefined;
}

export function send(socket: Socket, message: ToGuard | FromGuard): void {
  // Node.js takes these two characters for the end of a line.
  const line = JSON.stringify(message).replace(/[\u2028\u2029]/g, (character) =>
    character === '\u2028' ? '\\u2028' : '\\u2029',
  );
  if (!socket.destroyed) socket.write(`${line}\n`);
}

export function onMessage(socket: Socket, listener: (message: never) => void): void {
  const lines = createInterface({ input: socket });
  lines.on('line', (line) => listener(JSON.parse(line) as never));
  lines.on('error', () => {}); // repeats the socket's errors, after which the socket closes
}
