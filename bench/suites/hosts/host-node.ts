import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { monoMs } from '../../../cli/common/output.ts';
import type { NodeOptions } from '../../../src/index.ts';
import type { Host } from '../../../test/support/hosts.ts';
import { MAIN } from '../../../test/support/processes.ts';
import { program } from '../../support/program.ts';
import type { Tenures } from './tenures.ts';

const PROGRAM = program(import.meta.resolve('./leading-program.ts'));
const COMMAND = program(import.meta.resolve('./leading-command.ts'));

/** The names of the elections. `exec` takes part only in the first one. */
export const ELECTIONS = ['leader', 'reports', 'cleanup'];
/** The longest drain, with a margin for a busy machine. */
const END_MS = 20_000;

/** How a node is run: by a service that uses the library, or by the command line. */
export type Kind = 'program' | 'agent' | 'exec';

/** Records what processes report, and what is done to them. */
export type Log = (node: string, line: object) => void;

/** One node of a cluster, on its host. It can be started again and again. */
export class HostNode {
  /** For example `founded/h3`. */
  readonly label: string;
  readonly options: NodeOptions & { readonly name: string };
  readonly host: Host;
  readonly kind: Kind;
  /** Called when the process ended without being asked to. */
  onCrash: (text: string, code: number | null) => void = () => {};
  /** Called when the process was asked to end, and did not. */
  onHang: (text: string) => void = () => {};
  isStarted = false;
  readonly #tenures: Tenures;
  readonly #log: Log;
  #child: ChildProcess | null = null;
  #instance = 0;

  constructor(
    host: Host,
    kind: Kind,
    options: NodeOptions & { readonly name: string },
    tenures: Tenures,
    log: Log,
  ) {
    this.label = `${options.cluster}/${options.name}`;
    this.options = options;
    this.host = host;
    this.kind = kind;
    this.#tenures = tenures;
    this.#log = log;
  }

  get socket(): string {
    return `${this.options.keyFile}-${this.options.cluster}-${this.options.name}.sock`;
  }

  get leads(): boolean {
    return ELECTIONS.some(
      (election) => this.#tenures.leader(this.#idOf(election), monoMs()) === this.#holder,
    );
  }

  /** Starts the process, unless it is running. */
  start(): void {
    if (this.#child !== null) return;
    const child = spawn(
      'ip',
      ['netns', 'exec', this.host.namespace, process.execPath, ...this.#command],
      { stdio: ['ignore', 'pipe', 'pipe'] },
    );
    this.#instance += 1;
    this.#child = child;
    const holder = this.#holder;
    this.#log(holder, { event: 'start' });
    let lastWords = '';
    for (const output of [child.stdout, child.stderr])
      createInterface({ input: output }).on('line', (text) => {
        if (text.startsWith('{')) this.#read(holder, JSON.parse(text) as Said);
        else this.#log(holder, { event: 'text', text: (lastWords = text) });
      });
    child.on('exit', (code, signal) => {
      this.#log(holder, { event: 'exit', code, signal });
      if (this.#child !== child) return;
      this.#child = null;
      this.isStarted = false;
      this.onCrash(
        `${holder} ended by itself: ${signal ?? `exit code ${code}`} ${lastWords}`,
        code,
      );
    });
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#log(this.#holder, { event: signal });
    this.#child?.kill(signal);
  }

  /** @returns Settles when the process has ended. */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    this.#child = null;
    this.isStarted = false;
    const holder = this.#holder;
    this.#log(holder, { event: signal });
    const ended = once(child, 'exit');
    const killedMs = monoMs();
    child.kill(signal);
    if (signal === 'SIGKILL') this.#tenures.endAll(holder, killedMs);
    const isLate = new AbortController();
    void sleep(END_MS, null, { signal: isLate.signal }).then(
      () => {
        this.onHang(`${holder} did not end within ${END_MS / 1_000} s of ${signal}`);
        child.kill('SIGKILL');
      },
      () => {},
    );
    await ended;
    isLate.abort();
  }

  get #holder(): string {
    return `${this.label}#${this.#instance} (${this.kind})`;
  }

  #idOf(election: string): string {
    return `${this.options.cluster}/${election}`;
  }

  get #command(): string[] {
    if (this.kind === 'program') return [PROGRAM, JSON.stringify(this.options), ...ELECTIONS];
    const { name, cluster, bind, keyFile, seeds, voters, stateDir, replaceVoterAfterMs } =
      this.options;
    const flags = [
      ...['--json', '--name', name, '--cluster', cluster!],
      ...['--bind', bind!, '--key-file', keyFile!],
      ...seeds!.flatMap((seed) => ['--join', seed]),
      ...(voters === undefined ? [] : ['--voters', voters.join()]),
      ...(stateDir === undefined ? [] : ['--state-dir', stateDir]),
      ...(replaceVoterAfterMs === undefined
        ? []
        : ['--replace-voter-after', String(replaceVoterAfterMs / 1_000)]),
    ];
    if (this.kind === 'exec')
      return [MAIN, 'exec', '--verbose', ...flags, '--', process.execPath, COMMAND];
    const elections = ELECTIONS.flatMap((election) => ['--election', election]);
    return [MAIN, 'agent', '--socket', this.socket, ...elections, ...flags];
  }

  #read(holder: string, line: Said): void {
    const { event, mono, election, term, untilMs, remainingMs } = line;
    if (event !== 'lease' || this.kind !== 'exec') this.#log(holder, line);
    if (event === 'started') this.isStarted = this.#holder === holder;
    if (election === undefined) return;
    const id = this.#idOf(election);
    if (event === 'lease') this.#tenures.extend(id, holder, term, mono, untilMs);
    if (event === 'done') this.#tenures.end(id, holder, term, mono);
    if (this.kind !== 'agent') return;
    if (event === 'elected') this.#tenures.extend(id, holder, term, mono, Infinity);
    // If the loss was told late, the lease had ended before.
    if (event === 'lost') this.#tenures.end(id, holder, term, mono + Math.min(0, remainingMs));
  }
}

interface Said {
  readonly event: string;
  readonly mono: number;
  readonly election?: string;
  readonly term: number;
  readonly untilMs: number;
  readonly remainingMs: number;
}
