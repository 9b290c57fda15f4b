import { assert } from '../../src/common/assert.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import type { Task } from '../kernel/scheduler.ts';
import type { Machine, Process, Timer } from './machine.ts';
import type { Stage } from './stage.ts';
import type { Transitions } from './transitions.ts';

/** The only timer of a node. It follows the machine's clock, and runs late if the plan says so. */
export class ProcessTimer implements Timer, Task {
  readonly #stage: Stage;
  readonly #transitions: Transitions;
  readonly #machine: Machine;
  readonly #process: Process;
  /** When it is due on the node's clock, and in true time with its lateness; Infinity: not set. */
  #localUs = Infinity;
  #dueUs = Infinity;
  /** Time of the earliest task that checks it. */
  #queuedUs = Infinity;
  /** How often it was set. */
  #count = 0;
  #wake: () => void = () => {};

  constructor(stage: Stage, transitions: Transitions, machine: Machine, process: Process) {
    this.#stage = stage;
    this.#transitions = transitions;
    this.#machine = machine;
    this.#process = process;
  }

  /** @see Runtime.wakeAt */
  set(localUs: number, wake: () => void): void {
    if (localUs === this.#localUs && localUs !== Infinity) return; // as in most transitions
    const { plan, isCalm, nowUs } = this.#stage;
    const { latenessUs } = plan.noise;
    const { index, clock } = this.#machine;
    this.#count += 1;
    const isLate = latenessUs > 0 && !isCalm;
    const lateUs = isLate ? keyed(plan.seed, Domain.lateness, index, this.#count) % latenessUs : 0;
    const whenUs = clock.when(localUs);
    // Each datagram sets an overdue timer anew. Like the real timer, it is not put off by that.
    const keepsDue = whenUs <= nowUs && clock.when(this.#localUs) <= nowUs;
    this.#localUs = localUs;
    this.#wake = wake;
    if (!keepsDue) this.#dueUs = Math.max(nowUs, whenUs) + lateUs;
    this.#arm();
  }

  adjust(): void {
    this.#dueUs = this.#machine.clock.when(this.#localUs);
    this.#arm();
  }

  resume(): void {
    this.#dueUs = Math.max(this.#stage.nowUs, this.#machine.clock.when(this.#localUs));
    this.fire();
    this.#arm();
  }

  run(): void {
    const machine = this.#machine;
    if (machine.process !== this.#process || this.#queuedUs !== this.#stage.nowUs) return;
    this.#queuedUs = Infinity;
    if (machine.state !== 'running') return; // `resume` checks the timer
    this.fire();
    this.#arm();
  }

  fire(): void {
    const { nowUs, trace } = this.#stage;
    const machine = this.#machine;
    if (this.#dueUs > nowUs || machine.clock.monotonicUs(nowUs) < this.#localUs) return;
    if (nowUs < machine.busyUntilUs) {
      this.#dueUs = machine.busyUntilUs;
      return;
    }
    this.#localUs = Infinity;
    this.#dueUs = Infinity;
    this.#stage.occupy(machine);
    trace.record(nowUs, 'timer', machine.index);
    this.#transitions.enter(machine, this.#serve);
  }

  /** Fails if a deadline is still due after the timer has run: it would be due for ever. */
  readonly #serve = (): void => {
    this.#wake();
    const { node, clock } = this.#process;
    const elapsedUs = clock.elapsedUs(this.#stage.nowUs);
    const electionUs = node.election.nextDeadlineUs;
    assert(node.membership.nextDeadlineUs > elapsedUs, unserved.membership);
    assert(electionUs > elapsedUs || electionUs === -Infinity, unserved.election);
    assert(node.partition.nextDeadlineUs > elapsedUs, unserved.partition);
  };

  /** Makes sure that a task comes no later than the timer. One that is too early arms it again. */
  #arm(): void {
    if (this.#dueUs >= this.#queuedUs || this.#machine.process !== this.#process) return;
    const { scheduler } = this.#stage;
    this.#queuedUs = Math.max(scheduler.nowUs, this.#dueUs);
    scheduler.at(this.#queuedUs, this);
  }
}

const unserved = {
  membership: 'BUG: the membership has a deadline that advance does not serve',
  election: 'BUG: the election has a deadline that advance does not serve',
  partition: 'BUG: the partition has a deadline that advance does not serve',
};
