import type { ClusterNode } from '../../src/api/cluster-node.ts';
import type { Run } from '../../src/api/jobs/schedule/schedule.ts';
import { majorityOf } from '../../src/common/majority.ts';
import { Dice } from '../kernel/keyed-random.ts';
import { HALF, Part } from '../plan/features.ts';
import { longestLeaseUs, timingOf } from '../plan/timings.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { type Ending, STYLES, type Style } from './deployed-run.ts';
import { sleepIn } from './program-world.ts';

const NIGHTLY = 'nightly';
/** No run waits before it is repeated for so few interruptions. */
const RESTARTS_MAX = 3;
/** Far more than a run, a restart and a failover take. */
const PATIENCE_LEASES = 60;

interface Attempt {
  readonly machine: Machine;
  ending: Ending | null;
}

/**
 * Deploys a cluster without faults while a scheduled run is in progress. The run must not be lost,
 * and may be repeated only if its job could have noticed the stop (jobs.G4).
 */
export class Deploy {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #pass: (leases: number) => Promise<void>;
  readonly #style: Style;
  readonly #runUs: number;
  readonly #nodes = new Map<Machine, ClusterNode>();
  readonly #attempts: Attempt[] = [];
  #isDone = false;

  /** @param pass Lets so many leases pass. */
  constructor(world: World, pass: (leases: number) => Promise<void>) {
    const { leaseUs } = timingOf(world.plan).election;
    this.#world = world;
    this.#dice = new Dice(world.plan.seed, Part.deploys);
    this.#pass = pass;
    this.#style = this.#dice.pick(Object.keys(STYLES) as Style[]);
    // The grace is one lease, and the drain two.
    this.#runUs = this.#dice.between(leaseUs / 2, 6 * leaseUs);
  }

  /** Call this for each process, also for those that the deploy starts. */
  started(machine: Machine, node: ClusterNode): void {
    this.#nodes.set(machine, node);
    node.on('run', ({ election, outcome }) => {
      this.#isDone ||= election === NIGHTLY && outcome === 'done';
    });
    void node.schedule(NIGHTLY, '0 3 29 2 *', (run) => this.#run(machine, node, run));
  }

  async rehearse(): Promise<void> {
    const world = this.#world;
    const machines = [...this.#nodes.keys()];
    await this.#pass(3);
    this.#nodes
      .get(machines[0]!)!
      .runSchedule(NIGHTLY)
      .catch(() => {});
    if (!(await this.#until(() => this.#attempts.length > 0))) return;
    const holder = this.#attempts[0]!.machine;
    // Voters without state directories would lose the schedule's record in a restart.
    const mayRestart = world.plan.stateDirs;
    if (!mayRestart && !this.#hasQuorumWithout(holder)) return;
    const isTogether = mayRestart && this.#dice.chance(HALF / 2);
    const others = machines.filter((one) => one !== holder && this.#hasQuorumWithout(one));
    const inTurn = [holder, ...(mayRestart ? others : [])].slice(0, RESTARTS_MAX);
    for (const group of isTogether ? [machines] : inTurn.map((one) => [one])) {
      await this.#close(group);
      if (mayRestart) await this.#restart(group);
    }
    await this.#until(() => this.#isDone);
    const isComplete = this.#attempts.some(({ ending }) => ending?.isComplete === true);
    this.#check(this.#isDone && isComplete, 'was lost');
    world.marks.hit(this.#attempts.length > 1 ? 'deploy-repeated-run' : 'deploy-kept-run');
  }

  async #run(machine: Machine, node: ClusterNode, run: Run): Promise<void> {
    const [world, process] = [this.#world, machine.process!];
    const before = this.#attempts.at(-1);
    world.tell('job', machine, `${machine.name} begins '${NIGHTLY}', which ${this.#style}`);
    const isJustified = before === undefined || before.ending?.hasNoticed === true;
    if (!isJustified && this.#hasLostQuorum(before))
      world.observer.violations.excuse('jobs.G4', 'the quorum needed a voter that restarted');
    else this.#check(isJustified, 'was repeated needlessly');
    const attempt: Attempt = { machine, ending: null };
    this.#attempts.push(attempt);
    attempt.ending = await STYLES[this.#style]({
      run,
      node,
      sleep: (forUs, signal) => sleepIn(world, machine, process, forUs, signal),
      forUs: this.#runUs,
    });
  }

  async #close(group: readonly Machine[]): Promise<void> {
    const world = this.#world;
    let open = group.length;
    const close = async (machine: Machine): Promise<void> => {
      const process = machine.process!;
      world.tell('leave', machine, `${machine.name} leaves`);
      world.enter(machine, () => process.node.catchUp());
      process.isLeaving = true;
      await this.#nodes.get(machine)!.close();
      const isAtWork = this.#attempts.some((one) => one.machine === machine && one.ending === null);
      this.#check(!isAtWork, `was still at work when ${machine.name} had closed`);
      open -= 1;
    };
    for (const machine of group) world.after(0, () => void close(machine));
    this.#check(await this.#until(() => open === 0), 'kept a node from closing');
  }

  async #restart(group: readonly Machine[]): Promise<void> {
    const world = this.#world;
    for (const machine of group) world.crash(machine);
    for (const machine of group) world.start(machine, false);
    // The next machine stops only when this one votes again.
    await this.#pass((2 * longestLeaseUs(world.plan)) / timingOf(world.plan).election.leaseUs);
    await this.#until(() => group.every((one) => this.#nodes.get(one)!.health().ready));
  }

  /** The first holder restarts even if the quorum needs it, which ends the lease of its successor. */
  #hasLostQuorum({ machine }: Attempt): boolean {
    const holder = this.#attempts[0]!.machine;
    return machine !== holder && !this.#hasQuorumWithout(holder);
  }

  #hasQuorumWithout({ member }: Machine): boolean {
    const { voters } = this.#world.voters();
    return voters.filter((name) => name !== member).length >= majorityOf(voters.length);
  }

  async #until(isMet: () => boolean): Promise<boolean> {
    for (let left = 4 * PATIENCE_LEASES; left > 0 && !isMet(); left -= 1) await this.#pass(0.25);
    return isMet();
  }

  #check(holds: boolean, what: string): void {
    const { observer, nowUs } = this.#world;
    const words = (): string => `in a deploy, a run that ${this.#style} ${what}`;
    observer.violations.check('jobs.G4', holds, nowUs, words);
  }
}
