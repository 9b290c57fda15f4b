import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { isatty } from 'node:tty';

/*
 * The guard knows a command's processes by their session, and a terminal belongs to one session.
 * So a command that may ask for a password gets a pseudo-terminal of its own. Node.js cannot make
 * one; `script` of util-linux does, and relays between it and the user's.
 */

const scriptArguments = (line: string): string[] => [
  '--quiet',
  '--return',
  '--command',
  line,
  '/dev/null',
];
const SHELL = '/bin/sh';
const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

export function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}

/** Why the terminal of this process cannot be relayed; null if it can, in the foreground. */
export function whyNoRelay(): string | null {
  // The relay takes every key, also those meant for a pager or for the shell.
  if (!isatty(0)) return 'the input of lock is redirected';
  if ([1, 2].map((fd) => fstatSync(fd)).some((file) => file.isFIFO() || file.isSocket()))
    return 'lock writes to a pipe';
  const { status } = spawnSync('script', scriptArguments('test -r /proc/self/stat >&3'), {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
    env: { ...process.env, SHELL },
    timeout: 5_000,
  });
  return status === 0 ? null : '`script` of util-linux is missing or does not work';
}

export function isInForeground(): boolean {
  const stat = readFileSync('/proc/self/stat', 'latin1');
  const [, , group, , , foreground] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return group === foreground;
}

/** A command in a new session with a terminal. It waits for `begin`, so it never runs unguarded. */
export class TerminalCommand {
  /** Ends after the command's first process, with its exit code. It is no part of the session. */
  readonly relay: ChildProcess;
  /** Leads the session; null until `onReady` is called. */
  pid: number | null = null;
  readonly #channel: Socket;

  constructor(command: readonly string[], env: NodeJS.ProcessEnv, onReady: () => void) {
    const redirected = [1, 2].filter((fd) => !isatty(fd)).map((fd) => `${fd}>&${fd + 3}`);
    const line = [
      'echo $$ >&3',
      '(read -r go) <&3 || exit',
      env['SHELL'] === undefined ? 'unset SHELL' : `SHELL=${quote(env['SHELL'])}`,
      // Otherwise the kernel would end what the command leaves behind, without a word.
      "trap '' HUP",
      `exec ${[...command.map(quote), ...redirected].join(' ')} 3>&- 4>&- 5>&-`,
    ];
    this.relay = spawn('script', scriptArguments(line.join('; ')), {
      stdio: [0, [1, 2].find(isatty) ?? 0, 2, 'pipe', 1, 2],
      env: { ...env, SHELL },
      detached: true,
    });
    this.#channel = this.relay.stdio[3] as Socket;
    this.#channel.on('error', () => {}); // the relay's end tells
    this.#channel.once('data', (text: Buffer) => {
      this.pid = Number(text.toString());
      onReady();
    });
  }

  begin(): void {
    this.#channel.write('\n');
  }

  /** A command that has not begun never will. */
  close(): void {
    this.#channel.destroy();
  }
}
