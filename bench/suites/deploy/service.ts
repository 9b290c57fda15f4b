import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { placesOn } from '../../adapters/places.ts';
import type { Place } from '../../adapters/system.ts';
import { Network } from '../../support/network.ts';
import { Program, inTurn, waitFor } from '../../support/processes.ts';
import { program } from '../../support/program.ts';
import { temporaryFolder } from '../../support/scratch.ts';
import type { Settings } from './instance.ts';
import { type Tally, append, entriesOf, tallyOf } from './job-log.ts';
import type { Scheduler } from './systems.ts';

const INSTANCE = program(import.meta.resolve('./instance.ts'));
const INSTANCES = 3;
const START_MS = 180_000;

export type Job = Pick<Settings, 'cron' | 'jobMs' | 'blocks'>;

/** Three instances with one scheduler, and its store. Each has a host of its own. */
export class Service {
  readonly #scheduler: Scheduler;
  readonly #job: Job;
  readonly #places = placesOn(new Network(INSTANCES + 1), INSTANCES);
  readonly #log = join(temporaryFolder(), 'jobs.log');
  #instances: Program[] = [];

  constructor(scheduler: Scheduler, job: Job) {
    this.#scheduler = scheduler;
    this.#job = job;
    writeFileSync(this.#log, '');
  }

  async start(): Promise<void> {
    const { store } = this.#scheduler;
    const last = this.#places[INSTANCES]!;
    if (store !== undefined) await this.#run(store.command(last), last, store.ready, store.ready);
    const places = this.#places.slice(0, INSTANCES);
    this.#instances = await Promise.all(places.map((place) => this.#startInstance(place)));
  }

  /** Stops one instance after another, and each time waits until its replacement is ready. */
  async deploy(graceMs: number): Promise<void> {
    for (const [i, instance] of this.#instances.entries()) {
      this.#checkRunning();
      append(this.#log, { is: 'sigterm', pid: instance.pid });
      instance.kill('SIGTERM');
      const timer = setTimeout(() => instance.kill('SIGKILL'), graceMs);
      await instance.ended;
      clearTimeout(timer);
      append(this.#log, { is: 'exited', pid: instance.pid });
      this.#instances[i] = await this.#startInstance(this.#places[i]!);
    }
  }

  tally(dueTimes: readonly number[]): Tally {
    this.#checkRunning();
    return tallyOf(entriesOf(this.#log), dueTimes);
  }

  #checkRunning(): void {
    const ended = this.#instances.find(({ isRunning }) => !isRunning);
    if (ended !== undefined) throw new Error(`${this.#scheduler.title} has ended:\n${ended.tail}`);
  }

  #startInstance(place: Place): Promise<Program> {
    const { host, servers, keyFile, folder } = place;
    const settings: Settings = {
      ...this.#job,
      system: this.#scheduler.name,
      log: this.#log,
      server: this.#places[INSTANCES]!.host.address,
      options: {
        name: host.name,
        voters: servers.map(({ name }) => name),
        seeds: servers.map(({ address }) => address),
        keyFile,
        stateDir: folder,
      },
    };
    const command = [process.execPath, INSTANCE, JSON.stringify(settings)];
    return this.#run(command, place, /^loaded$/m, /^ready$/m);
  }

  /** Programs load in turns, but wait together, since a voter is not ready without the others. */
  async #run(
    command: readonly string[],
    { host }: Place,
    loaded: RegExp,
    ready: RegExp,
  ): Promise<Program> {
    let output = '';
    const says = async (program: Program, line: RegExp): Promise<Program> => {
      await waitFor(() => line.test(output) || !program.isRunning, START_MS);
      if (line.test(output)) return program;
      throw new Error(`${this.#scheduler.title} does not start:\n${output}`);
    };
    const spawn = (): Program => new Program(command, host, (line) => (output += `${line}\n`));
    return says(await inTurn(() => says(spawn(), loaded)), ready);
  }
}
