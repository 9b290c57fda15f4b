import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { programArgument } from '../../../src/platform/installation.ts';
import type { ReleaseDatagrams } from '../../../src/startup/exit/companion.ts';
import { withoutSettings } from '../../common/environment.ts';
import { UsageError } from '../../common/output.ts';
import type { HeldAddress } from '../address/removal.ts';
import type { OutputPipe } from '../failures/output-pipe.ts';
import { CommandProcesses, findByEnvironment, killChildrenOf } from './command-processes.ts';
import {
  type Ending,
  type FromGuard,
  type GuardOptions,
  type ToGuard,
  onMessage,
  send,
} from './guard-messages.ts';
import { type Mark, MarkedProcesses } from './marked-processes.ts';
import type { ProcessSet } from './process-set.ts';
import type { Suspension } from './stand-in.ts';

/** Windows has no process groups, and Node.js offers no job object that would hold a whole tree. */
const NOT_ON_WINDOWS =
  'this command does not run on Windows: it could not end all processes of the program when the lease ends, so the program could run twice. Use the library, the leases of `bellwether agent`, or WSL';
const CHECK_GONE_MS = 5;
/**
 * `exec` kills the command this long before the lease ends. The guard should have killed it before.
 */
const BACKSTOP_AHEAD_MS = 10;
/** If the guard sends nothing for this long after that, it is killed, too. */
const GUARD_TIMEOUT_MS = 1_000;

/** @throws UsageError */
export function refuseOnWindows(): void {
  if (process.platform === 'win32') throw new UsageError([NOT_ON_WINDOWS]);
}

/** How a run of the command ended. */
export interface CommandEnding extends Omit<Ending, 'by'> {
  readonly by: Ending['by'] | 'guard-lost';
  /** Why the command could not be started; null if it was. */
  readonly error: string | null;
  /** How long ago it ended. The guard stops it in time also while this process is frozen. */
  readonly lateMs?: number;
}

const GUARD_LOST: CommandEnding = { code: null, signal: 'SIGKILL', by: 'guard-lost', error: null };

/** Starts the command as a child of this process, in place of the guard. */
export interface MarkedJob {
  readonly mark: Mark;
  /** Whether a signal has ended the last run. */
  readonly isCutShort: boolean;
  run(
    env: Readonly<Record<string, string>>,
    processes: MarkedProcesses,
  ): Promise<Partial<CommandEnding>>;
}

type Output = 'inherit' | 'pipe' | OutputPipe;
/**
 * The standard streams of the command. A buffer is the command's whole input. `GuardedCommand`
 * closes the descriptors once the guard has inherited them.
 */
export type GuardStdio = readonly ['inherit' | 'ignore' | number | Buffer, Output, Output];

interface RunningCommand {
  readonly env: Readonly<Record<string, string>>;
  readonly leftMs: () => number;
  readonly onStarted: (pid: number) => void;
  readonly resolve: (outcome: CommandEnding | Promise<CommandEnding>) => void;
}

/**
 * A command that runs behind a guard. The guard process is started at once and waits for the first
 * lease, because starting a process takes a good part of a short lease.
 */
export class GuardedCommand {
  /** Resolves if the guard ends while no command runs: none could be started any more. */
  readonly lost: Promise<CommandEnding>;
  /** Where its standard output and error can be read, unless it inherits them. */
  readonly outputs: readonly Socket[];
  onLeftovers = (): void => {};
  onBackground = (): void => {};
  readonly #job: MarkedJob | null;
  /** Settles when the process that the job has started is over. Only its parent learns how. */
  #jobEnding: Promise<Partial<CommandEnding>> | null = null;
  #isSuspended = false;
  readonly #guard: ChildProcess;
  readonly #socket: Socket;
  #processes: ProcessSet | null = null;
  #run: RunningCommand | null = null;
  /** Fires when the guard should have ended the command. */
  #backstop: NodeJS.Timeout | undefined;
  #isOverdue = false;
  #isGuardLost = false;
  #isClosed = false;

  /**
   * @param job If set, it starts the command, and the guard only ends it.
   * @throws UsageError on Windows.
   */
  constructor(
    options: GuardOptions,
    job: MarkedJob | null = null,
    [input, ...outputs]: GuardStdio = ['inherit', 'inherit', 'inherit'],
  ) {
    refuseOnWindows();
    this.#job = job;
    // The guard uses no TLS, and a preload that opens a port would fail in a second process.
    const { NODE_EXTRA_CA_CERTS, NODE_OPTIONS, ...env } = withoutSettings(process.env);
    // In its own session, the guard does not get Ctrl-C from the terminal. Only exec gets it, and
    // ends the command in good order.
    this.#guard = spawn(process.execPath, [programArgument('guard')], {
      // A guard that had the terminal would reset its modes at its exit, as Node.js always does.
      stdio:
        job === null
          ? [
              typeof input === 'object' ? 'pipe' : input,
              ...outputs.map((one) => (typeof one === 'string' ? one : one.fd)),
              'pipe',
            ]
          : ['ignore', 'ignore', 'ignore', 'pipe'],
      detached: true,
      env,
    });
    this.#guard.on('error', () => {}); // 'close' follows
    this.#guard.stdin?.on('error', () => {}).end(input);
    if (typeof input === 'number') closeSync(input);
    for (const one of new Set(outputs)) if (typeof one !== 'string') closeSync(one.fd);
    this.outputs = outputs.flatMap((one, i) =>
      typeof one === 'string' ? ((this.#guard.stdio[i + 1] as Socket | null) ?? []) : one.reader,
    );
    this.#socket = this.#guard.stdio[3] as Socket;
    this.#socket.on('error', () => {});
    onMessage(this.#socket, (message: FromGuard) => this.#receive(message));
    this.lost = new Promise((resolve) => {
      // Not 'exit', which may come before the guard's last messages have been read.
      this.#guard.on('close', () => {
        this.#isGuardLost = true;
        if (this.#isClosed) return;
        if (this.#run === null) resolve(GUARD_LOST);
        else void this.#onGuardLost();
      });
    });
    this.#send({ type: 'prepare', ...options, withheld: { NODE_EXTRA_CA_CERTS, NODE_OPTIONS } });
  }

  /**
   * @param leftMs Reads a clock and returns how long the lease lasts.
   * @param onStarted Called with the process id when the command has started.
   * @param stopBeforeMs Default: that of the options.
   * @returns Settles when no process of the command is left.
   */
  run(
    env: Readonly<Record<string, string>>,
    leftMs: () => number,
    onStarted: (pid: number) => void,
    stopBeforeMs?: number,
  ): Promise<CommandEnding> {
    return new Promise((resolve) => {
      this.#run = { env, leftMs, onStarted, resolve };
      this.#send({ type: 'start', env, stopBeforeMs, mark: this.#job?.mark });
      this.#watchLease();
      if (this.#isGuardLost) this.#end(GUARD_LOST);
    });
  }

  /** Asks the command to end. */
  stop(): void {
    this.#send({ type: 'stop' });
    clearTimeout(this.#backstop);
    this.#watchLease(); // less may be left now
  }

  /** Does nothing unless the command runs. */
  passOn(name: NodeJS.Signals): void {
    this.#send({ type: 'signal', name });
  }

  kill(): void {
    this.#send({ type: 'kill' });
  }

  /**
   * Leaves the lease to the guard during `pause`, which stops this process and then refreshes its
   * own view of the lease.
   *
   * @returns False, without a pause, if the command is being ended.
   */
  async suspend(suspension: Suspension, pause: () => Promise<void>): Promise<boolean> {
    if (this.#run === null || this.#isGuardLost || this.#isOverdue) return false;
    this.#isSuspended = true;
    clearTimeout(this.#backstop);
    this.#send({ type: 'suspended', ...suspension });
    await pause();
    this.#isSuspended = false;
    this.#send({ type: 'resumed' });
    this.#watchLease();
    return true;
  }

  /** Gives the guard the datagrams that release the leases if exec is killed. */
  keepReleaseDatagrams(releaseDatagrams: ReleaseDatagrams): void {
    // If earlier messages are still waiting, the guard is stopped.
    if (this.#socket.writableLength === 0)
      this.#send({ type: 'release-datagrams', releaseDatagrams });
  }

  /** Tells the guard of the address that it must remove if exec is killed. */
  keepAddress(held: HeldAddress | null): void {
    this.#send({ type: 'address', held });
  }

  /** Lets the guard end. */
  close(): void {
    this.#isClosed = true;
    this.#socket.end();
    setTimeout(() => this.#guard.kill('SIGKILL'), GUARD_TIMEOUT_MS).unref(); // it may be stopped
  }

  #send(message: ToGuard): void {
    send(this.#socket, message);
  }

  #receive(message: FromGuard): void {
    if (this.#isOverdue) this.#waitForGuard(); // it works, and the command takes long to die
    switch (message.type) {
      case 'ask-lease':
        if (this.#run !== null && !this.#isSuspended)
          this.#send({
            type: 'lease',
            askedMs: message.askedMs,
            leftMs: Math.max(0, this.#run.leftMs()),
          });
        return;
      case 'leftovers':
        return this.onLeftovers();
      case 'background':
        return this.onBackground();
      case 'watching':
        return this.#startJob(this.#job!, this.#run!);
      case 'started':
        this.#processes = new CommandProcesses(message.pid);
        this.#run?.onStarted(message.pid);
        if (this.#isOverdue) this.#killOverdue();
        return;
      case 'session':
        return this.#processes?.addSession(message.id);
      case 'failed':
        return this.#end({ code: null, signal: null, by: null, error: message.error });
      case 'ended':
        return this.#end({
          code: message.code,
          signal: message.signal,
          by: message.by,
          lateMs: Math.max(0, Date.now() - message.wallMs),
          error: null,
        });
    }
  }

  #startJob(job: MarkedJob, { env, onStarted }: RunningCommand): void {
    const processes = new MarkedProcesses(job.mark);
    this.#processes = processes;
    this.#jobEnding = job
      .run(env, processes)
      .finally(() => this.#send({ type: 'exited', isCutShort: job.isCutShort }));
    if (processes.first === null) return;
    this.#send({ type: 'spawned', first: processes.first });
    onStarted(processes.first.pid);
  }

  #watchLease(): void {
    if (this.#run === null || this.#isSuspended) return;
    const leftMs = this.#run.leftMs() - BACKSTOP_AHEAD_MS;
    // After a pause of this process, the guard's report that the command has ended may be waiting
    // unread. Its process id may belong to another program by now.
    if (leftMs <= 0) return void setImmediate(() => this.#killIfOverdue());
    this.#backstop = setTimeout(() => this.#watchLease(), leftMs);
  }

  #killIfOverdue(): void {
    if (this.#run !== null && this.#run.leftMs() <= BACKSTOP_AHEAD_MS) this.#killOverdue();
  }

  /**
   * Called when the lease ends and the command still runs: the guard is stopped, or too slow. If it
   * soon goes on, it reports as usual how the command ended. Otherwise it is killed, so that the
   * lease can be released.
   */
  #killOverdue(): void {
    this.#isOverdue = true;
    this.#processes?.kill(); // null if the guard has not reported the process yet: see 'started'
    this.#waitForGuard();
  }

  #waitForGuard(): void {
    clearTimeout(this.#backstop);
    this.#backstop = setTimeout(() => {
      // It may be blocked while it starts the command, which would then run without a guard.
      if (this.#processes === null) killChildrenOf(this.#guard.pid!);
      this.#guard.kill('SIGKILL');
    }, GUARD_TIMEOUT_MS);
  }

  /** Kills the command, because nothing else would end it in time without the guard. */
  async #onGuardLost(): Promise<void> {
    // The guard may have died between starting the command and reporting it.
    const processes = this.#processes ?? findByEnvironment(this.#run!.env);
    while (processes?.isAlive() === true) {
      processes.kill(); // again and again, because the command may start others meanwhile
      await sleep(CHECK_GONE_MS);
    }
    this.#end(GUARD_LOST);
  }

  #end(outcome: CommandEnding): void {
    clearTimeout(this.#backstop);
    this.#isOverdue = false;
    this.#processes = null;
    this.#run?.resolve(this.#jobEnding?.then((own) => ({ ...outcome, ...own })) ?? outcome);
    this.#jobEnding = null;
    this.#run = null;
  }
}
