import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readProcess, readProcesses } from '../../../cli/exec/guard/process-table.ts';
import { project } from '../../support/peers.ts';
import { MAIN, type Started, agent, endAll, run, socketOf } from '../../support/processes.ts';

const SOON = { timeout: 90_000, interval: 50 };
const LEASE_MS = 4_000;
const [CTRL_C, CTRL_Z, CTRL_BACKSLASH] = ['\x03', '\x1a', '\x1c'];

const FILES = {
  // Prints the signals that it gets, until it reads a line.
  'handles.py': `import os, select, signal
for name in 'INT QUIT TERM TSTP WINCH USR1'.split():
    signal.signal(getattr(signal, 'SIG' + name), lambda *_, n=name: os.write(1, f'got {n}\\n'.encode()))
os.write(1, b'ready\\n')
while not select.select([0], [], [], 0.05)[0]: pass`,
  'cleans.py': `import os, time
try:
    os.write(1, b'ready\\n')
    while True: time.sleep(0.05)
except KeyboardInterrupt:
    time.sleep(1)
    open('cleaned', 'w')`,
  'status.py': 'import subprocess, sys; print(subprocess.run(sys.argv[1:]).returncode)',
  // Holds `lock` up after it has started a process, as a busy machine may.
  'slow.cjs': `const { prototype } = require('node:child_process').ChildProcess;
const { spawn } = prototype;
prototype.spawn = function (options) {
  const result = spawn.call(this, options);
  if (options.args.join().includes('-STOP'))
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  return result;
};`,
  // With an orphan that has no variables and a group of its own.
  'stubborn.sh': `trap '' TERM HUP
bash -mc 'env -i sleep 300 & echo $! >orphan'
echo $$ >command; echo $PPID >lock; echo ready; exec sleep 300`,
};
const ASKS = `sh -c 'echo ready; read a; echo "read $a"'`;

let started: Started;
let socket: string;
let count = 0;

/** A bash script on a new terminal. In it, `$L` stands for `bellwether lock NAME --`, or for nothing. */
class Terminal {
  readonly name = `tty${(count += 1)}`;
  screen = '';
  readonly #cwd: string;
  readonly #child;
  #isClosed = false;

  constructor(script: string, isLocked = true) {
    this.#cwd = project({ ...FILES, 'run.sh': script });
    const lock = (name: string): string =>
      isLocked ? `${process.execPath} ${MAIN} lock ${name} --socket ${socket} --` : '';
    const env = {
      ...process.env,
      SHELL: '/bin/sh',
      L: lock(this.name),
      INNER: lock(`inner${count}`),
    };
    this.#child = spawn('script', ['-qc', 'exec bash run.sh', '/dev/null'], {
      cwd: this.#cwd,
      env,
    });
    this.#child.stdout.on('data', (text) => (this.screen += text));
    this.#child.on('close', () => (this.#isClosed = true));
    onTestFinished(() => this.hangUp());
  }

  /** Waits for the text, and then types the keys. */
  async at(text: string, keys = ''): Promise<void> {
    await expect.poll(() => this.screen, SOON).toContain(text);
    if (keys !== '') this.#child.stdin.write(keys);
  }

  async ended(): Promise<string> {
    await expect.poll(() => this.#isClosed || this.screen, SOON).toBe(true);
    return this.screen.replaceAll('\r', '');
  }

  hangUp(): void {
    this.#child.kill('SIGKILL');
  }

  read(file: string): string {
    return readFileSync(join(this.#cwd, file), 'utf8');
  }

  pid(file: string): number {
    return Number(/\d+/.exec(this.read(file))![0]);
  }

  survivors(): string[] {
    return ['command', 'orphan'].filter((file) => readProcess(this.pid(file)) !== null);
  }

  async takeLock(...flags: string[]): Promise<unknown> {
    return (await run('lock', this.name, '--socket', socket, ...flags, '--', 'true')).code;
  }
}

const hasTools = ['script', 'python3', 'prlimit', 'perl'].every((name) =>
  existsSync(`/usr/bin/${name}`),
);

describe.skipIf(!hasTools)('lock at a terminal', { timeout: 180_000 }, () => {
  beforeAll(async () => {
    started = agent(
      'n1',
      '--voters',
      'n1',
      '--preset',
      'lan',
      '--lease-ms',
      String(LEASE_MS),
      '--no-election',
    );
    socket = await socketOf(started);
  });
  afterAll(endAll);

  /** So that `lock` prints no line about waiting for a quorum. */
  const agentIsReady = (): Promise<unknown> =>
    run('lock', 'ready', '--socket', socket, '--', 'true');
  beforeAll(async () => void (await agentIsReady()), 60_000);

  it.each<[what: string, script: string, keys: Record<string, string>, shown: RegExp]>([
    [
      'Ctrl-C in a loop',
      `for i in 1 2; do $L ${ASKS}; echo next; done`,
      { ready: CTRL_C },
      /^ready\n$/,
    ],
    ['Ctrl-C in nested locks', `$L $INNER ${ASKS}; echo next`, { ready: CTRL_C }, /^ready\n$/],
    [
      'Ctrl-C for a command with its own group',
      `set -m; $L timeout 300 python3 -c 'import os, signal; signal.signal(2, signal.SIG_DFL); os.write(1, b"ready"); signal.pause()'`,
      { ready: CTRL_C },
      /ready/,
    ],
    [
      'keys that the command handles',
      `set -m; $L python3 handles.py; echo "code $?"`,
      { ready: CTRL_C, INT: CTRL_BACKSLASH, QUIT: CTRL_Z, TSTP: '\r' },
      /TSTP\ncode 0/,
    ],
    [
      'a new window size',
      `$L python3 handles.py | { read a; stty -F /dev/tty cols 99; cat; }`,
      { WINCH: '\r' },
      /^got WINCH\n$/,
    ],
    [
      'a child that cleans up',
      `trap : INT; $L sh -c 'python3 cleans.py; :'; until [ -e cleaned ]; do sleep 0.1; done; echo clean`,
      { ready: CTRL_C },
      /clean/,
    ],
    [
      'deaths by signals',
      `ulimit -c 0; for s in INT QUIT KILL PIPE SEGV; do python3 status.py $L sh -c "kill -$s \\$\\$"; done; python3 status.py $L sh -c 'exit 130'`,
      {},
      /^-2\n-3\n-9\n-13\n-11\n130\n$/,
    ],
    [
      'a password in a pipeline',
      `echo piped | $L sh -c 'echo asks >/dev/tty; read p </dev/tty; cat; echo $p' | cat`,
      { asks: 'sesame\r' },
      /piped\nsesame/,
    ],
    [
      'lines typed ahead',
      `echo type; $L ${ASKS}; read b; echo $b`,
      { type: 'one\rtwo\r' },
      /read one\ntwo/,
    ],
    [
      'the terminal and its modes',
      `[ "$($L tty)" = "$(tty)" ] && echo same; $L stty -icanon; stty -g; grep flags /proc/self/fdinfo/[012]`,
      {},
      /same/,
    ],
    [
      'descriptors and ignored signals',
      `$L sh -c 'ls /proc/$$/fd; grep SigIgn /proc/$$/status; cat $0 >&3' <(echo in) 3>out; cat out`,
      {},
      /\nin\n/,
    ],
    [
      'variables and arguments',
      `f() { echo function; }; export -f f; long=$(printf %100000s)
      env a.b=c $L bash -c 'f; printenv a.b; printf "<%s>" "$@" | cksum' - '' "it's " $'a\\nb' "$long" "$long"`,
      {},
      /function\nc\n/,
    ],
    [
      'bytes that are not UTF-8',
      `env 1=x a.b=c V=$'\\xe9\\'\\n' $L bash -c 'printenv 1 a.b V; echo "$@"' - $'caf\\xe9' é | od -An -tx1`,
      {},
      /e9 27 0a/,
    ],
    [
      'Ctrl-Z in nested locks',
      `set -m; $L $INNER ${ASKS}; echo "code $?"; fg`,
      { ready: CTRL_Z, code: 'on\r' },
      /code 148.*read on/s,
    ],
    [
      'a read in the background',
      `set -m; $L ${ASKS} & wait $!; echo "code $?"; fg`,
      { code: 'on\r' },
      /code 149.*read on/s,
    ],
    [
      'a command that stops itself',
      `set -m; $L sh -c 'kill -STOP $$; kill -TSTP $$; echo on'; echo "code $?"; fg; echo "code $?"; fg`,
      {},
      /code 147.*code 148.*\non\n/s,
    ],
    [
      'output that a child still writes',
      `$L bash -c 'exec > >(sleep 0.1; cat); echo last' | cat`,
      {},
      /^last\n$/,
    ],
    [
      'both ends of a pipe, as make passes them',
      `python3 -c 'import os, subprocess, sys; subprocess.run(sys.argv[1:], pass_fds=os.pipe())' $L sh -c 'echo token >&4; head -1 <&3'`,
      {},
      /^token\n$/,
    ],
    [
      'a daemon that its starter waits for',
      `$L sh -c 'setsid sleep 300 & echo $! >daemon; sleep 1'; grep State /proc/$(cat daemon)/status; kill $(cat daemon)`,
      {},
      /sleeping/,
    ],
    [
      'a daemon whose starter writes to a closed pipe',
      `$L sh -c 'setsid sleep 300 & echo $! >daemon; sleep 1; exec yes' | grep -q y; grep State /proc/$(cat daemon)/status; kill $(cat daemon)`,
      {},
      /sleeping/,
    ],
    [
      'a daemon at Ctrl-C',
      `trap : INT; $L sh -c '(setsid sleep 300 & echo $! >daemon); sleep 3; echo ready; read a'; grep State /proc/$(cat daemon)/status; kill $(cat daemon)`,
      { ready: CTRL_C },
      /sleeping/,
    ],
    [
      'a script under setsid that signals its group',
      `python3 status.py $L setsid bash -c 'kill -- -$$; echo on'`,
      {},
      /^-15\n$/,
    ],
    [
      'an interactive shell',
      `$L env PS1=prompt sh -i; echo "code $?"; ${ASKS}`,
      { prompt: 'exit 7\r', ready: 'on\r' },
      /code 7.*read on/s,
    ],
    [
      'a prompt of a command with its own group',
      `set -m; $L timeout 300 sh -c 'echo ready; read a; echo again; read a; echo "read $a"'; echo "code $?"; fg`,
      { ready: '\r', again: CTRL_Z, code: 'on\r' },
      /code 148.*read on/s,
    ],
  ])('changes nothing about %s', async (_, script, keys, shown) => {
    async function screenOf(isLocked: boolean): Promise<string> {
      // Without `noflsh`, Ctrl-C may discard output.
      const terminal = new Terminal(`stty -echo noflsh\n${script}`, isLocked);
      for (const [text, typed] of Object.entries(keys)) await terminal.at(text, typed);
      return terminal.ended();
    }
    const plain = await screenOf(false);
    expect(plain).toMatch(shown);
    expect(await screenOf(true)).toBe(plain);
  });

  it('says so if it waits for the lock that it runs under', async () => {
    const terminal = new Terminal(`$L bash -c '$L true'`);
    await terminal.at('not reentrant', CTRL_C);
    expect(await terminal.ended()).toContain('lock-nested');
  });

  it('stops a script at Ctrl-C while it waits', async () => {
    const terminal = new Terminal(`$L bash -c '$L true; echo next'; echo next`);
    await terminal.at('waiting for', CTRL_C);
    expect(await terminal.ended()).not.toContain('next');
  });

  it.each(['exec $L', '$L'])('lets the command get a hang-up after `%s`', async (prefix) => {
    const terminal = new Terminal(
      `${prefix} sh -c 'trap "echo HUP >got; exit" HUP; : >got; echo ready; while :; do sleep 0.1; done'; :`,
    );
    await terminal.at('ready');
    terminal.hangUp();
    expect(await terminal.takeLock()).toBe(0);
    expect(terminal.read('got')).toBe('HUP\n');
  });

  it.each([
    ['SIGINT', 'TERM'],
    ['SIGTERM', 'TERM'],
    ['SIGQUIT', 'TERM'],
    ['SIGUSR1', 'USR1'],
  ])('turns %s to itself alone into %s', async (sent, got) => {
    const terminal = new Terminal(`$L sh -c 'echo $PPID >lock; exec $INNER python3 handles.py'`);
    await terminal.at('ready');
    process.kill(terminal.pid('lock'), sent);
    await terminal.at('got', '\r');
    expect((await terminal.ended()).match(/^got \w+/gm)).toEqual([`got ${got}`]);
  });

  it('says why a command with its own group cannot read in a script', async () => {
    const terminal = new Terminal(`$L timeout 300 ${ASKS}; echo next`);
    await terminal.at('has left its process group', CTRL_C);
    expect(await terminal.ended()).not.toContain('next');
  });

  it('keeps the lock during a long Ctrl-Z', async () => {
    const terminal = new Terminal(`set -m; $L ${ASKS}; echo "code $?"; read a; fg; echo "code $?"`);
    await terminal.at('ready', CTRL_Z);
    await terminal.at('code 148');
    expect(await terminal.takeLock('--wait-ms', String(2 * LEASE_MS))).toBe(75);
    await terminal.at('code 148', '\r');
    await sleep(LEASE_MS); // lock has to refresh by itself again
    await terminal.at('code 148', 'on\r');
    expect(await terminal.ended()).toContain('read on\ncode 0');
  });

  it('keeps the lock of a command that stops its whole group, as nano does', async () => {
    const terminal = new Terminal(
      `set -m; $L sh -c 'echo ready; read a; kill -STOP 0; echo on'; echo "code $?"; read a; fg; echo "code $?"`,
    );
    await terminal.at('ready', '\r');
    await terminal.at('code 147');
    expect(await terminal.takeLock('--wait-ms', String(2 * LEASE_MS))).toBe(75);
    await terminal.at('code 147', '\r');
    expect(await terminal.ended()).toContain('\non\ncode 0');
  });

  it('keeps the lock of a command that stops its group before its start is reported', async () => {
    const terminal = new Terminal(
      `set -m; NODE_OPTIONS="-r $PWD/slow.cjs" $L sh -c 'kill -STOP 0; echo on'; echo "code $?"; read a; fg; echo "code $?"`,
    );
    await terminal.at('code 147');
    expect(await terminal.takeLock('--wait-ms', String(2 * LEASE_MS))).toBe(75);
    await terminal.at('code 147', '\r');
    expect(await terminal.ended()).toContain('\non\ncode 0');
  });

  it('exits if no agent answers', async () => {
    const terminal = new Terminal(
      `${process.execPath} ${MAIN} lock x --socket none.sock -- true; echo "code $?"`,
    );
    expect(await terminal.ended()).toContain('code 2');
  });

  it('gives the terminal back after an interactive shell was killed', async () => {
    const terminal = new Terminal(`$L env PS1=prompt sh -i; ${ASKS}`);
    await terminal.at('prompt', 'kill -9 $$\r');
    await terminal.at('ready', 'on\r');
    expect(await terminal.ended()).toContain('read on');
  });

  it.each([
    [
      'SIGKILL',
      'a child in another session',
      `sh -c 'sleep 1; echo $PPID >outer; setsid -fw sh stubborn.sh'`,
    ],
    [
      'SIGTERM',
      'a child in another session',
      `sh -c 'sleep 1; echo $PPID >outer; setsid -fw sh -c "echo \\$\\$ | tee command >orphan; echo ready; exec sleep 300"'`,
    ],
    [
      'SIGKILL',
      'an orphan under a nested lock',
      `sh -c 'echo $PPID >outer; exec $INNER sh -c "sleep 2; exec sh stubborn.sh"'`,
    ],
  ])('after %s to the job, ends %s', async (name, _, command) => {
    const terminal = new Terminal(`set -m; $L ${command}; read a`);
    await terminal.at('ready');
    process.kill(-terminal.pid('outer'), name);
    expect(await terminal.takeLock()).toBe(0);
    expect(terminal.survivors()).toEqual([]);
  });

  it('stops leftovers, and spares the orphans of a neighbour', async () => {
    const terminal =
      new Terminal(`$L sh -c 'env -i sleep 300 & echo $! >orphan; echo $$ >command; echo; read a' |
      { read a; (sleep 300 & echo $! >other); echo ready; }; echo finished; read a`);
    await terminal.at('ready', '\r');
    await terminal.at('finished');
    expect(terminal.screen).toContain('has left processes running');
    expect(terminal.survivors()).toEqual([]);
    expect(readProcess(terminal.pid('other'))).toMatchObject({ isStopped: false });
  });

  it.each([
    ['SIGKILL', 'lock'],
    ['SIGSTOP', 'lock'],
    ['SIGKILL', 'the job'],
  ])('leaves nothing to the next holder after %s to %s', async (name, target) => {
    const terminal = new Terminal(
      `${target === 'lock' ? '' : 'set -m;'} $L sh stubborn.sh; echo finished; read a; echo unharmed`,
    );
    await terminal.at('ready');
    const pid = terminal.pid('lock');
    process.kill(target === 'lock' ? pid : -pid, name);
    expect(await terminal.takeLock()).toBe(0);
    expect(terminal.survivors()).toEqual([]);
    if (name === 'SIGSTOP') {
      process.kill(pid, 'SIGCONT');
      await terminal.at(`lost '${terminal.name}'`);
    }
    await terminal.at('finished', '\r');
    await terminal.at('unharmed');
  });

  it('kills the command if its guard is killed', async () => {
    const terminal = new Terminal(`$L sh stubborn.sh; echo "code $?"; read a`);
    await terminal.at('ready');
    const lock = terminal.pid('lock');
    const guard = readProcesses()!.find((one) => one.parent === lock && one.session === one.pid)!;
    process.kill(guard.pid, 'SIGKILL');
    await terminal.at('code 137');
    expect(terminal.survivors()).toEqual([]);
  });

  it.each(['running', 'stopped'])('kills a %s command when the lock is lost', async (state) => {
    await agentIsReady();
    const terminal = new Terminal(`$L sh stubborn.sh; echo "code $?"; read a`);
    await terminal.at('ready');
    if (state === 'stopped') {
      process.kill(terminal.pid('command'), 'SIGSTOP');
      await expect.poll(() => readProcess(terminal.pid('lock'))?.isStopped, SOON).toBe(true);
    }
    started.kill('SIGSTOP');
    onTestFinished(() => started.kill('SIGCONT'));
    await terminal.at('code 76');
    expect(terminal.survivors()).toEqual([]);
  });
});
