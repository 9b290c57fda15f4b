import { setTimeout as sleep } from 'node:timers/promises';
import { Network } from '../support/network.ts';
import { type Command, Program, waitFor } from '../support/processes.ts';
import { placesOn } from './places.ts';
import type { MembershipSystem, Place, Sighting } from './system.ts';

/** The first members are the seeds and our voters. They get no faults. */
export const SEEDS = 3;
/** memberlist may need several rounds of its push and pull, which are 30 s apart. */
const TIMEOUT_MS = 120_000;

export interface Member {
  readonly place: Place;
  readonly program: Program;
  /** The members that this one holds alive or suspects. */
  readonly view: Set<string>;
}

/** One observer has declared one member failed. */
export interface FailureReport {
  readonly observer: string;
  readonly member: string;
  readonly atMs: number;
}

function readLine(line: string): Sighting | null {
  const [, state, member] = /^(alive|failed) (\S+)$/.exec(line) ?? [];
  return member === undefined ? null : { member, isAlive: state === 'alive' };
}

/** The members of one system, each a process on a host of its own. */
export class GossipingCluster {
  readonly system: MembershipSystem;
  readonly network: Network;
  readonly members: Member[] = [];
  readonly reports: FailureReport[] = [];
  #places: readonly Place[];

  constructor(system: MembershipSystem, size: number, network = new Network(size)) {
    this.system = system;
    this.network = network;
    this.#places = placesOn(this.network, SEEDS);
  }

  /** One member at a time, because processes that all start at once starve each other. */
  async start(): Promise<void> {
    await this.spawnAll();
    await this.whole();
  }

  /** The part of `start` that keeps a core busy. */
  async spawnAll(): Promise<void> {
    for (const place of this.#places) {
      const member = this.#spawn(place);
      this.members.push(member);
      if (this.members.length > 1) await this.until('a member joins', () => member.view.size > 0);
    }
  }

  /** Each process waits for `openGate`, because the first ones would slow down the spawning. */
  async spawnAtGate(): Promise<void> {
    const gate = ['sh', '-c', 'read go; exec "$@"', 'gate'];
    this.members.push(...this.#places.map((place) => this.#spawn(place, gate)));
    await sleep(2_000);
  }

  openGate(): void {
    for (const { program } of this.members) program.type('go');
  }

  async restart(index: number): Promise<void> {
    const { place, program } = this.members[index]!;
    program.kill('SIGKILL');
    await program.ended;
    await this.network.heal(place.host);
    this.members[index] = this.#spawn(place);
  }

  get isWhole(): boolean {
    return this.members.every(({ view }) => view.size === this.#places.length - 1);
  }

  whole(): Promise<void> {
    return this.until('all see all', () => this.isWhole);
  }

  async until(what: string, isMet: () => boolean, timeoutMs = TIMEOUT_MS): Promise<void> {
    if (await waitFor(isMet, timeoutMs)) return;
    const { program } = this.members.find((it) => !it.program.isRunning) ?? this.members.at(-1)!;
    throw new Error(`${this.system.title}: waited in vain until ${what}\n${program.tail}`);
  }

  stop(): void {
    for (const { program } of this.members) program.kill('SIGKILL');
  }

  /** Ends all members and any partition. The next `start` has empty folders and another key. */
  async reset(): Promise<void> {
    this.stop();
    await Promise.all(this.members.splice(0).map(({ program }) => program.ended));
    await this.network.split([]);
    this.#places = placesOn(this.network, SEEDS);
  }

  #spawn(place: Place, before: Command = []): Member {
    const { system } = this;
    const observer = place.host.name;
    const view = new Set<string>();
    const command = [...before, ...system.member(place, this.#places.length)];
    const program = new Program(command, place.host, (line, atMs) => {
      const sighting = system.read === undefined ? readLine(line) : system.read(line);
      if (sighting === null || sighting.member === observer) return;
      const { member, isAlive } = sighting;
      if (isAlive) view.add(member);
      else if (view.delete(member)) this.reports.push({ observer, member, atMs });
    });
    return { place, program, view };
  }
}
