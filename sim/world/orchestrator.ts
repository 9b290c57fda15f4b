import { longestLeaseUs } from '../plan/timings.ts';
import type { Controls } from './controls.ts';
import type { Machine, Process } from './machine.ts';

/** How often a probe or a stopping process looks. */
const POLL_US = 20_000;
/** After so many leases, a stopping process is killed. With `lan`, that is Docker's ten seconds. */
const GRACE_LEASES = 5;

/** Starts and stops the replicas of a world, as Kubernetes or Compose would. */
export class Orchestrator {
  /** How many replicas should run. */
  wanted: number;
  readonly #world: Controls;
  /** The processes that the deploy under way has yet to replace. */
  #outdated = new Set<Process>();
  /** These have got SIGTERM. One that stands still acts on it only when it runs again. */
  readonly #stopping = new WeakSet<Process>();
  #surge = 0;
  #isDeploying = false;

  constructor(world: Controls) {
    this.#world = world;
    this.wanted = Math.min(world.plan.replicas!.count, world.machines.length);
  }

  /** Whether a deploy or a stop is under way. */
  get isBusy(): boolean {
    return this.#isDeploying || this.#isAnyStopping;
  }

  /** Starts or stops as many as it takes, all at once. The oldest stop first. */
  scale(to: number): void {
    const world = this.#world;
    this.wanted = Math.min(to, world.machines.length);
    const staying = this.#staying;
    if (staying.length !== this.wanted) {
      world.marks.hit(staying.length < this.wanted ? 'scaled-up' : 'scaled-down');
      world.tell('scale', null, `the replicas are scaled from ${staying.length} to ${this.wanted}`);
    }
    for (const machine of staying.slice(0, Math.max(0, staying.length - this.wanted)))
      this.stop(machine);
    this.#fillUpTo(this.wanted);
  }

  /**
   * Replaces each running replica by a new container.
   *
   * @param surge How many more than `wanted` may run. With 0, one stops before its successor starts.
   */
  deploy(surge: number): void {
    this.#world.tell('deploy', null, 'a rolling deploy begins');
    this.#outdated = new Set(this.#staying.map(({ process }) => process!));
    this.#surge = surge;
    if (!this.#isDeploying) this.#roll();
  }

  /** Sends SIGTERM, and SIGKILL when the grace period is over. */
  stop(machine: Machine, then: () => void = () => {}): void {
    const world = this.#world;
    const { process } = machine;
    if (process === null || this.#stopping.has(process)) return;
    this.#stopping.add(process);
    const killUs = world.nowUs + GRACE_LEASES * longestLeaseUs(world.plan);
    world.marks.hit('leave');
    world.tell('leave', machine, `${machine.name} is told to stop`);
    const poll = (): void => {
      if (machine.process !== process) return;
      if (!process.isLeaving && machine.state === 'running') {
        // Otherwise an election that it has already won would be reported after it began to stop.
        world.enter(machine, () => process.node.catchUp());
        process.isLeaving = true;
        world.enter(machine, () => process.node.leave());
      }
      const hasLeft = process.node.isClosed ?? process.node.membership.selfState === 'left';
      if (!hasLeft && world.nowUs < killUs) return world.after(POLL_US, poll);
      if (!hasLeft) world.marks.hit('stop-killed');
      world.crash(machine);
      then();
      if (world.isCalm) this.#fillUpTo(this.wanted); // all hosts may have been taken
    };
    poll();
  }

  /** Stops what runs on the machine, and starts an observer at its address. */
  observe(machine: Machine): void {
    const world = this.#world;
    if (machine.process !== null) return this.stop(machine, () => this.observe(machine));
    world.marks.hit('observer');
    world.tell('observe', machine, `${machine.name} gets an observer`);
    this.#create(machine, true);
  }

  #roll(): void {
    const world = this.#world;
    const old = this.#staying.filter(({ process }) => this.#outdated.has(process!));
    const isStopping = this.#isAnyStopping;
    this.#fillUpTo(this.wanted + Math.min(this.#surge, old.length));
    const fresh = this.#staying.filter((machine) => !old.includes(machine));
    const areReady = fresh.every(({ process }) => process!.node.isReady === true);
    if (areReady && !isStopping) {
      const surplus = Math.max(1, old.length + fresh.length - this.wanted);
      for (const machine of old.slice(0, surplus)) this.stop(machine);
    }
    this.#isDeploying = old.length > 0 || isStopping || !areReady;
    if (this.#isDeploying) return world.after(POLL_US, () => this.#roll());
    world.marks.hit('deployed');
    world.tell('deploy', null, 'the rolling deploy is complete');
  }

  /** A new container gets the address that has been free for the longest. */
  #fillUpTo(count: number): void {
    const world = this.#world;
    const free = world.machines.filter(({ process }) => process === null);
    free.sort((a, b) => a.downSinceUs - b.downSinceUs);
    // Observers must not keep the replicas from running.
    free.push(...world.machines.filter(({ process, isObserver }) => process && isObserver));
    for (const machine of free.slice(0, Math.max(0, count - this.#staying.length))) {
      world.crash(machine);
      this.#create(machine, false);
    }
  }

  #create(machine: Machine, isObserver: boolean): void {
    if (machine.boots > 0) this.#world.marks.hit('address-reused');
    machine.container = machine.boots + 1;
    machine.isObserver = isObserver;
    this.#world.start(machine, false);
  }

  get #isAnyStopping(): boolean {
    return this.#world.machines.some(({ process }) => process && this.#stopping.has(process));
  }

  /** The oldest first. */
  get #staying(): Machine[] {
    return this.#world.machines
      .filter(({ process, hasReplica }) => hasReplica && !this.#stopping.has(process!))
      .sort((a, b) => a.process!.startedUs - b.process!.startedUs);
  }
}
