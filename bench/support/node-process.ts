import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { NodeOptions } from '../../src/index.ts';
import type { Answer, AnyOrders, Order } from './obey.ts';
import type { Orders as NodeOrders } from './ordered-node.ts';
import { program } from './program.ts';
import { writeKeyFile } from './scratch.ts';

const PROGRAM = program(import.meta.resolve('./ordered-node.ts'));
const TIMEOUT_MS = 90_000;
const VOTERS = ['n1', 'n2', 'n3'];

/** A node in a process of its own. */
export class NodeProcess<Orders extends AnyOrders = NodeOrders> {
  readonly name: string;
  readonly child: ChildProcess;
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  #orders = 0;

  constructor(
    name: string,
    options: NodeOptions,
    execArgv: string[],
    [path, ...args]: string[] = [PROGRAM],
  ) {
    this.name = name;
    this.child = fork(path!, [JSON.stringify(options), ...args], { execArgv });
    this.child.on('message', (answer: Answer) => this.#waiting.get(answer.id)?.(answer));
    this.child.on('exit', () => {
      for (const [id, settle] of this.#waiting) settle({ id, error: 'its process has ended' });
    });
  }

  /** @throws Error if the order fails, or takes too long. */
  ask<Name extends keyof Orders & string>(
    name: Name,
    ...args: Parameters<Orders[Name]>
  ): Promise<Awaited<ReturnType<Orders[Name]>>> {
    const id = (this.#orders += 1);
    return new Promise((resolve, reject) => {
      const settle = ({ value, error }: Answer): void => {
        clearTimeout(timer);
        this.#waiting.delete(id);
        if (error === undefined) resolve(value as Awaited<ReturnType<Orders[Name]>>);
        else reject(new Error(`${name} at ${this.name}: ${error}`));
      };
      const error = `not done after ${TIMEOUT_MS / 1_000} s`;
      const timer = setTimeout(settle, TIMEOUT_MS, { id, error });
      this.#waiting.set(id, settle);
      this.child.send({ id, name, args } satisfies Order);
    });
  }

  async stop(): Promise<void> {
    if (!this.child.connected) return;
    this.child.disconnect();
    await once(this.child, 'exit');
  }
}

/** Three voters with state directories, a key and the default timings, and nodes that join them. */
export class ProcessCluster {
  readonly voters: NodeProcess[] = [];
  readonly #all: NodeProcess[] = [];
  readonly #folder: string;
  readonly #keyFile: string;
  readonly #profiles: string | undefined;
  readonly #more: NodeOptions;
  readonly #seeds: string[] = [];

  /**
   * @param profiles A folder for a CPU profile of each process.
   * @param more Options for all nodes.
   */
  constructor(folder: string, profiles?: string, more: NodeOptions = {}) {
    this.#more = more;
    this.#folder = folder;
    this.#keyFile = writeKeyFile(folder);
    this.#profiles = profiles;
  }

  async start(): Promise<void> {
    const first = this.#spawn(VOTERS[0]!, true);
    this.#seeds.push(await first.ask('address'));
    this.voters.push(first, ...VOTERS.slice(1).map((name) => this.#spawn(name, true)));
    await Promise.all(this.voters.map((voter) => voter.ask('ready')));
  }

  /** The options of a node of this cluster. */
  optionsOf(name: string): NodeOptions {
    const cluster = `bench-${process.pid}`;
    const keyFile = this.#keyFile;
    const seeds = this.#seeds;
    return { cluster, name, bind: '127.0.0.1:0', seeds, voters: VOTERS, keyFile, ...this.#more };
  }

  /** Starts a node that does not vote, and waits until it is ready. */
  async add(name: string, { hasStateDir = false } = {}): Promise<NodeProcess> {
    const node = this.#spawn(name, hasStateDir);
    await node.ask('ready');
    return node;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map((node) => node.stop()));
  }

  #spawn(name: string, hasStateDir: boolean): NodeProcess {
    const state = hasStateDir ? { stateDir: join(this.#folder, name) } : {};
    const execArgv =
      this.#profiles === undefined
        ? []
        : ['--cpu-prof', `--cpu-prof-dir=${this.#profiles}`, `--cpu-prof-name=${name}.cpuprofile`];
    const node = new NodeProcess(name, { ...this.optionsOf(name), ...state }, execArgv);
    this.#all.push(node);
    return node;
  }
}
