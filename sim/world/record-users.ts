import type { ElectionChange } from '../../src/election/host.ts';
import { RECORD_MAX, VALUE_MAX } from '../../src/election/messages.ts';
import type { MembershipChange } from '../../src/membership/host.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import { type Plan, lockNamesOf, orderOf } from '../plan/plan.ts';
import { timingOf } from '../plan/timings.ts';
import type { Machine, Process } from './machine.ts';
import type { Controls } from './controls.ts';
import { NUMBER_BYTES, numberIn, valueOf } from './numbered-values.ts';
import { watchRecords } from './record-watchers.ts';

/** One tenure of one process. */
interface Tenure {
  readonly machine: Machine;
  readonly process: Process;
  readonly name: string;
  readonly term: number;
}

/** What a process wants to do under a lock. `fill` saves a value, `audit` only reads. */
type Purpose = 'use' | 'fill' | 'audit';

interface User {
  /** The locks that it waits for or holds. */
  readonly locks: Map<string, Purpose>;
  /** The confirmations that it waits for, by name. */
  readonly waits: Map<
    string,
    { term: number; version: number; confirmed: (isRefused: boolean) => void }
  >;
}

/**
 * The part of the application that uses records. The leaders of the plan's elections read, save and
 * delete while they lead. All nodes also take short locks on the plan's many names to do the same.
 */
export class RecordUsers {
  readonly #world: Controls;
  readonly #names: readonly string[];
  readonly #isLock: ReadonlySet<string>;
  readonly #leaseUs: number;
  readonly #users = new WeakMap<Process, User>();
  #draws = 0;
  #filled = 0;

  constructor(world: Controls) {
    this.#world = world;
    this.#names = lockNamesOf(world.plan);
    this.#isLock = new Set(this.#names);
    this.#leaseUs = timingOf(world.plan).election.leaseUs;
  }

  started(machine: Machine, process: Process): void {
    this.#users.set(process, { locks: new Map(), waits: new Map() });
    if (this.#names.length > 0 && machine.mayLead) this.#work(machine, process);
    if (this.#world.plan.longValues === true) watchRecords(this.#world, machine, process);
  }

  /** @returns Whether the change is about a lock, and so of no interest to the rest. */
  onChange(machine: Machine, process: Process, change: MembershipChange | ElectionChange): boolean {
    if (!('name' in change)) return false;
    const { name } = change;
    const { locks, waits } = this.#users.get(process)!;
    const purpose = locks.get(name);
    if (change.type === 'saved') {
      const wait = waits.get(name);
      if (wait?.term !== change.term || change.version < wait.version) return true;
      waits.delete(name);
      wait.confirmed(wait.version < change.retracted);
    } else if (change.type === 'elected') {
      const tenure = { machine, process, name, term: change.term };
      if (purpose !== undefined) this.#then(tenure, 0, () => this.#useLock(tenure, purpose));
      else if (this.#world.plan.saves === true) this.#then(tenure, 0, () => this.#lead(tenure));
    } else if (purpose !== undefined && change.type === 'lost') {
      const end = (): void => this.#world.jobEnded(process, name, change.term);
      this.#world.later(machine, process, 0, end);
    } else if (change.type === 'ended' || change.type === 'refused') {
      locks.delete(name);
      waits.delete(name);
    }
    return this.#isLock.has(name);
  }

  /** The locks that a process still waits for or holds. */
  locksOf(process: Process): readonly string[] {
    return [...this.#users.get(process)!.locks.keys()];
  }

  /** Lets a process read the records of these names, each under its lock. */
  audit(machine: Machine, process: Process, names: readonly string[]): void {
    this.#world.enter(machine, () => this.#lock(process, names, 'audit'));
  }

  /** Lets the leader of `name` save a value. Call it within a transition. */
  save(machine: Machine, process: Process, name: string, saved: () => void): void {
    const term = process.node.election.termOf(name);
    this.#write({ machine, process, name, term }, false, saved);
  }

  /** Takes a few locks about twice in each lease. At first, each name gets a value. */
  #work(machine: Machine, process: Process): void {
    this.#world.later(machine, process, this.#draw(this.#leaseUs), () => {
      if (this.#world.isCalm || process.isLeaving) return;
      const names = this.#names;
      if (this.#filled === names.length) {
        const some = Array.from({ length: 1 + this.#draw(3) }, () => this.#draw(names.length));
        this.#lock(
          process,
          some.map((index) => names[index]!),
          'use',
        );
      } else {
        const some = names.slice(this.#filled, this.#filled + locksAtOnce(this.#world.plan));
        this.#filled += some.length;
        this.#lock(process, some, 'fill');
      }
      this.#work(machine, process);
    });
  }

  #lock(process: Process, names: readonly string[], purpose: Purpose): void {
    const { locks } = this.#users.get(process)!;
    for (const name of names) {
      if (locks.has(name)) continue;
      locks.set(name, purpose);
      if (!process.node.campaign(name, 0, orderOf(this.#world.plan, name))) locks.delete(name);
    }
  }

  #useLock(tenure: Tenure, purpose: Purpose): void {
    const release = (): void =>
      this.#then(tenure, 0, () => tenure.process.node.resign(tenure.name, 'released', null));
    const change = (): void => this.#write(tenure, this.#draw(3) === 0, release);
    if (purpose === 'fill') return this.#write(tenure, false, release);
    const choice = purpose === 'audit' ? 0 : this.#draw(4);
    if (choice === 0) this.#read(tenure, release);
    else if (choice === 1) change();
    else this.#read(tenure, () => this.#then(tenure, 0, change));
  }

  /** Reads what the last leader has left, then saves or deletes until the chaos is over. */
  #lead(tenure: Tenure): void {
    const next = (): void =>
      this.#then(tenure, this.#draw(this.#leaseUs), () => {
        if (!this.#world.isCalm) this.#write(tenure, this.#draw(6) === 0, next);
      });
    this.#read(tenure, next);
  }

  #read(tenure: Tenure, done: () => void): void {
    const world = this.#world;
    const check = world.observer.recordOf(tenure.name);
    const { version, value, mayBeLost = false } = tenure.process.node.load(tenure.name);
    const read = check.beginRead(value && numberIn(value));
    this.#await(tenure, version, () => {
      check.found(tenure.machine.name, read, mayBeLost, world.nowUs);
      world.marks.hit(mayBeLost ? 'record-doubtful' : 'record-found');
      done();
    });
  }

  #write(tenure: Tenure, isDeletion: boolean, done: () => void): void {
    const world = this.#world;
    const check = world.observer.recordOf(tenure.name);
    const attempt = check.begin(isDeletion);
    const length = this.#drawLength();
    const value = attempt.value === null ? null : valueOf(attempt.value, length);
    this.#await(tenure, tenure.process.node.save(tenure.name, value).version, (isRefused) => {
      if (isRefused) check.refused(attempt);
      else check.saved(attempt);
      world.marks.hit(
        isRefused ? 'record-refused' : isDeletion ? 'record-deleted' : 'record-saved',
      );
      done();
    });
  }

  #drawLength(): number {
    if (this.#world.plan.longValues !== true)
      return this.#draw(2) === 0 ? NUMBER_BYTES : RECORD_MAX;
    const any = NUMBER_BYTES + this.#draw(VALUE_MAX - NUMBER_BYTES);
    return [NUMBER_BYTES, RECORD_MAX, RECORD_MAX + 1, any, any, VALUE_MAX][this.#draw(6)]!;
  }

  #await(
    { process, name, term }: Tenure,
    version: number,
    confirmed: (isRefused: boolean) => void,
  ): void {
    const { isRefusable } = process.node.election.candidacyOf(name)!;
    const wait = {
      term,
      version,
      confirmed: (isTakenBack: boolean) => confirmed(isTakenBack && isRefusable),
    };
    this.#users.get(process)!.waits.set(name, wait);
  }

  /** Runs `act` in a later transition, if the tenure still lasts. */
  #then({ machine, process, name, term }: Tenure, delayUs: number, act: () => void): void {
    this.#world.later(machine, process, delayUs, () => {
      process.node.catchUp(); // first ends a lease that has run out
      if (process.node.election.termOf(name) === term) act();
    });
  }

  #draw(below: number): number {
    this.#draws += 1;
    return keyed(this.#world.plan.seed, Domain.records, this.#draws) % below;
  }
}

/** How many locks a node takes together to fill or read all names. */
export function locksAtOnce({ records }: Plan): number {
  return records?.limit === undefined ? Infinity : Math.max(1, records.limit >> 2);
}
