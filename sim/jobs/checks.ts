import type { Violations } from '../invariants/invariants.ts';
import { OwnerCheck } from '../invariants/owners.ts';
import { ScheduleCheck } from '../invariants/schedules.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { AT_LEAST_ONCE, AT_MOST_ONCE, CRASHING, LOCK, type Workload } from './workload.ts';

export const UNEVEN_SHARES = 'the shares are';

/** After the chaos, each schedule must run and each node must get the lock this often. */
const TIMES = 2;
/** A node may rest for a minute because of an item, and find out in another one that it is well. */
const FAILING_US = 130_000_000;
/** The search for an item that crashes takes a dozen crashes, and the trials of the others. */
const CRASHING_US = 300_000_000;

/** The invariants of the jobs in one run, and what is missing for their recovery. */
export class JobChecks {
  readonly owners: OwnerCheck;
  readonly schedules: ReadonlyMap<string, ScheduleCheck>;
  readonly #workload: Workload;
  readonly #violations: Violations;
  /** Runs by kind and schedule, and turns by machine, since the chaos has ended. */
  readonly #sinceCalm = new Map<string | Machine, number>();
  /** With fewer than three voters, one clock that stays wrong can stop the schedules. */
  #mayStall = false;
  /** Ends the run that hangs after the chaos; null: none does. */
  #endHang: (() => void) | null = null;
  #hasHung = false;
  /** The schedules that were reported as overdue, and have begun no regular run since. */
  readonly #overdue = new Set<string>();
  #isBlamed = false;

  constructor(workload: Workload, violations: Violations) {
    const { toleranceMs, wrongClocks, plan } = workload;
    this.#workload = workload;
    this.#violations = violations;
    this.owners = new OwnerCheck(violations);
    this.schedules = new Map([
      [AT_LEAST_ONCE, new ScheduleCheck(AT_LEAST_ONCE, 'at-least-once', toleranceMs, violations)],
      [AT_MOST_ONCE, new ScheduleCheck(AT_MOST_ONCE, 'at-most-once', toleranceMs, violations)],
    ]);
    this.schedules.get(AT_LEAST_ONCE)!.retries = workload.retries;
    if (wrongClocks === 'most') this.#distrustClocks();
    this.noteVoters(plan.voters);
  }

  /** How much longer the recovery may take because of bad items. */
  get backoffUs(): number {
    const { failing, crash } = this.#workload;
    if (crash?.untilBlamed === true) return CRASHING_US;
    return crash !== null || failing.items.length > 0 ? FAILING_US : 0;
  }

  mayCrash({ isCalm }: World): boolean {
    return !isCalm || (this.#workload.crash?.untilBlamed === true && !this.#isBlamed);
  }

  /** A node has warned that this item crashes its process. */
  noteBlame(item: string, world: World): void {
    const words = (): string => `'${item}' was blamed for the deaths of its processes`;
    this.#violations.check('jobs.J9', item === CRASHING, world.nowUs, words);
    this.#isBlamed = true;
  }

  /** The kinds of run that this schedule owes since the chaos. */
  starved(schedule: string): string[] {
    const kinds = this.#workload.storm?.schedule === schedule ? ['regular', 'manual'] : ['regular'];
    return kinds.filter((kind) => !this.#mayStall && this.#isBehind(`${kind} ${schedule}`));
  }

  noteVoters(count: number): void {
    if (count >= 3 || this.#workload.wrongClocks !== 'one') return;
    this.#mayStall = true;
    this.#distrustClocks();
  }

  /** @returns Null unless this run must hang. Otherwise resolves when a node has warned of it. */
  hang(schedule: string, isManual: boolean, world: World): Promise<void> | null {
    if (!isManual) this.#overdue.delete(schedule);
    // A due time that waits behind two runs is reported only once, so a later run hangs instead.
    if (this.#overdue.has(schedule)) return null;
    if (!this.#workload.hasHang || !world.isCalm || this.#hasHung) return null;
    this.#hasHung = true;
    return new Promise((resolve) => (this.#endHang = resolve));
  }

  /** A node has warned that a run keeps the next one from beginning, or does not stop. */
  noteOverrun(schedule: string, world: World): void {
    this.#overdue.add(schedule);
    if (this.#endHang === null) return;
    world.marks.hit('run-hang-reported');
    this.endHangs();
  }

  /** Ends the run that hangs on purpose. No later run will hang. */
  endHangs(): void {
    this.#hasHung = true;
    this.#endHang?.();
    this.#endHang = null;
  }

  /** Call this when a run has succeeded. */
  noteRun(schedule: string, isManual: boolean, world: World): void {
    this.#count(`${isManual ? 'manual' : 'regular'} ${schedule}`, world);
  }

  /** Call this when `withLock` has resolved. */
  noteTurn(machine: Machine, wasOvertaken: boolean, world: World): void {
    this.#violations.check(
      'jobs.J5',
      !wasOvertaken,
      world.nowUs,
      () => `withLock resolved on ${machine.name}, although another node had '${LOCK}' meanwhile`,
    );
    world.marks.hit('lock-turn');
    this.#count(machine, world);
  }

  /** What the jobs have not done yet since the chaos, in words. */
  missing(world: World): string[] {
    const { versions, changeUs, sick } = this.#workload;
    const { items } = versions[changeUs[0] === Infinity ? 0 : 1];
    const machines = world.machines.filter(({ plan }) => plan.witness !== true);
    const ownersOf = (item: string): readonly Machine[] =>
      this.owners.of(`item ${item}`).map(({ machine }) => machine);
    // When it no longer crashes, that item is part of a share, unless it is still held back.
    const all = [...items, CRASHING].flatMap(ownersOf);
    const shares = machines
      .filter(({ index }) => index !== sick?.machine)
      .map((machine) => all.filter((owner) => owner === machine).length);
    const removed = versions[0].items.filter((item) => !items.includes(item));
    return [
      ...[...this.schedules.keys()].flatMap((name) =>
        this.starved(name).map((kind) => `the schedule '${name}' has no ${kind} runs`),
      ),
      ...(this.mayCrash(world) ? [`no warning names '${CRASHING}'`] : []),
      ...[...this.schedules]
        .filter(([, { controls }]) => controls.isRunOwed && !this.#mayStall)
        .map(([name]) => `a request to run '${name}' is not served`),
      ...machines
        .filter((one) => this.#isBehind(one))
        .map(({ name }) => `${name} does not get the lock`),
      ...items
        .filter((item) => ownersOf(item).length !== 1)
        .map((item) => `'${item}' has no owner`),
      ...removed
        .filter((item) => ownersOf(item).length > 0)
        .map((item) => `'${item}' is still led`),
      ...(Math.max(...shares) - Math.min(...shares) > 1
        ? [`${UNEVEN_SHARES} ${shares.join(', ')}`]
        : []),
    ];
  }

  #isBehind(who: string | Machine): boolean {
    return (this.#sinceCalm.get(who) ?? 0) < TIMES;
  }

  #count(who: string | Machine, { isCalm }: World): void {
    if (isCalm) this.#sinceCalm.set(who, (this.#sinceCalm.get(who) ?? 0) + 1);
  }

  #distrustClocks(): void {
    for (const check of this.schedules.values()) check.areClocksRight = false;
  }
}
