import { ms } from '../../src/common/clocks.ts';
import type { Machine } from '../world/machine.ts';
import type { Tenure } from '../../src/admin/page/timeline.ts';

export type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

interface Open {
  readonly tenure: Writable<Tenure>;
  /** When its lease ends in true time. A leader of one side of a partition has no lease. */
  endUs: number;
  readonly hasLease: boolean;
}

/**
 * The tenures of a simulated run in true time. A tenure ends with its lease, also if its node is
 * paused then and notices much later.
 */
export class TenureLog {
  readonly #tenures: Tenure[] = [];
  readonly #open = new Map<Machine, Map<string, Open>>();

  begin(machine: Machine, election: string, term: number, nowUs: number, hasLease = true): void {
    this.end(machine, election, nowUs);
    const tenure = { election, node: machine.name, term, fromMs: ms(nowUs), toMs: null };
    this.#tenures.push(tenure);
    this.#open.getOrInsert(machine, new Map()).set(election, { tenure, endUs: Infinity, hasLease });
    this.refresh(machine, nowUs);
  }

  /** The node was told to stop. It may go on until the tenure ends. */
  lose(machine: Machine, election: string, reason: string, nowUs: number): void {
    const open = this.#open.get(machine)?.get(election);
    if (open === undefined) return;
    open.tenure.reason = reason;
    if (nowUs < open.endUs) open.tenure.toldMs = ms(nowUs);
  }

  end(machine: Machine, election: string, nowUs: number): void {
    const open = this.#open.get(machine)?.get(election);
    if (open === undefined) return;
    open.tenure.toMs = ms(Math.min(open.endUs, nowUs));
    this.#open.get(machine)!.delete(election);
  }

  crash(machine: Machine, nowUs: number): void {
    for (const [election, { tenure, endUs }] of this.#open.get(machine) ?? []) {
      tenure.reason ??= endUs > nowUs ? 'crashed' : 'suspended';
      this.end(machine, election, nowUs);
    }
  }

  /** Reads when the machine's leases end. */
  refresh(machine: Machine, nowUs: number): void {
    const { process } = machine;
    if (process === null || machine.state === 'suspended') return;
    const { election } = process.node;
    for (const [name, open] of this.#open.get(machine) ?? []) {
      const { term } = open.tenure;
      if (!open.hasLease || election.termOf(name) !== term) continue;
      const endUs = process.clock.when(election.leaseEndUs(name), nowUs);
      if (endUs <= nowUs) open.endUs = Math.min(open.endUs, nowUs);
      // Only a bug revives a lease that had run out.
      else if (open.endUs < nowUs) return this.begin(machine, name, term, nowUs);
      else open.endUs = endUs;
    }
  }

  /** @param isStopped The run was stopped early, so tenures are shown to the end of their lease. */
  list(nowUs: number, isStopped: boolean): readonly Tenure[] {
    for (const ofMachine of this.#open.values())
      for (const { tenure, endUs, hasLease } of ofMachine.values())
        tenure.toMs = endUs <= nowUs || (isStopped && hasLease) ? ms(endUs) : null;
    return this.#tenures;
  }
}
