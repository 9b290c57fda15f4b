import { internalsOf } from '../../src/api/internals.ts';
import type { ClusterNode } from '../../src/api/cluster-node.ts';
import type { CordonState } from '../../src/common/tags/cordon.ts';
import { majorityOf } from '../../src/common/majority.ts';
import { untilAborted } from '../../src/node/waiting.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import { Dice } from '../kernel/keyed-random.ts';
import { HALF, MS, Part } from '../plan/features.ts';
import { timingOf } from '../plan/timings.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import { Deploy } from './deploys.ts';
import { sleepIn } from './program-world.ts';
import { rehearseReboots } from './reboots.ts';

/** The jobs of the rehearsals. They never fail, so nothing but maintenance moves them. */
const WORKER = 'worker';
const ROUNDS = 'rounds';
const DRAINER = 'drainer';
/** A voter waits 200 ms for a drain to begin. */
const SKEW_US = 60 * MS;
/** With a longer lease, the network may take most of those 200 ms. */
const SKEWED_LEASE_MAX_US = 2_000 * MS;

/** Far more than the moves of a rehearsed cordon. */
const TENURES_MAX = 60;

type RunUntil = (untilUs: number) => Promise<void>;

function hasQuorumWithout(stopping: readonly Machine[], voters: readonly string[]): boolean {
  const staying = voters.filter((name) => !stopping.some(({ member }) => member === name));
  return staying.length >= majorityOf(voters.length);
}

/**
 * What an operator does to a cluster. During the chaos, machines are cordoned and all are stopped
 * at once, under the usual invariants. After the recovery, the same is rehearsed without faults,
 * where its promises can be checked exactly.
 */
export class Maintenance {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #leaseUs: number;
  readonly #nodes = new Map<Machine, { readonly node: ClusterNode; readonly local: LocalNode }>();
  /** What each machine has in its state directory. */
  readonly #stored = new Map<Machine, CordonState>();
  #deploy: Deploy | null = null;

  constructor(world: World, hasCordons: boolean) {
    const { plan } = world;
    const dice = new Dice(plan.seed, Part.maintenance);
    this.#world = world;
    this.#dice = dice;
    this.#leaseUs = timingOf(plan).election.leaseUs;
    if (dice.chance(HALF) || hasCordons) this.#drawCordons();
    if (dice.chance(HALF / 2)) this.#drawStop();
  }

  /** Call this before the program of a new process starts. */
  started(machine: Machine, node: ClusterNode, local: LocalNode): void {
    this.#nodes.set(machine, { node, local });
    this.#deploy?.started(machine, node);
    if (!local.settings.election.isDurable) return;
    local.cordon.keepIn({
      stored: this.#world.isCalm ? null : (this.#stored.get(machine) ?? null),
      write: async (state) => {
        if (state.isOn) this.#stored.set(machine, state);
        else this.#stored.delete(machine);
        return null;
      },
    });
  }

  /** Call this when the cluster has recovered. */
  async rehearse(runUntil: RunUntil): Promise<void> {
    const world = this.#world;
    const machines = [...this.#nodes.keys()].filter(({ process }) => process !== null);
    const pass = (leases: number): Promise<void> => runUntil(world.nowUs + leases * this.#leaseUs);
    const isWhole = (): boolean => machines.every((machine) => this.#reachesAll(machine));
    const which = this.#dice.pick([
      'reboot',
      'cordon',
      'stop',
      'stop',
      'deploy',
      'deploy',
      'deploy',
    ] as const);
    if (machines.length < 2 || !isWhole()) return;
    if (which === 'stop') return this.#stop(machines, pass);
    const nodes = new Map(machines.map((machine) => [machine, this.#nodes.get(machine)!.node]));
    if (which === 'deploy') {
      this.#deploy = new Deploy(world, pass);
      for (const [machine, node] of nodes) this.#deploy.started(machine, node);
      return this.#deploy.rehearse();
    }
    if (which === 'cordon') await this.#cordon(machines, pass);
    for (const node of nodes.values()) void node.uncordon();
    await rehearseReboots(world, nodes, pass);
  }

  /** The faults are repaired, so an operator ends the waits of the nodes that stand back. */
  endWaits(): void {
    for (const [{ process, state }, { node, local }] of this.#nodes)
      if (process !== null && state === 'running' && !local.isClosed)
        internalsOf(node).placement.giveTryToAll();
  }

  #reachesAll(machine: Machine): boolean {
    const { election, runtime } = this.#nodes.get(machine)!.local.driver;
    const { reachable } = election.quorum.reachable(runtime.now());
    return this.#world.voters().voters.every((name) => reachable.includes(name));
  }

  #drawCordons(): void {
    const world = this.#world;
    const { calmUs } = world.plan;
    const set = (machine: Machine, isOn: boolean): void => {
      if (machine.process === null || machine.state !== 'running') return;
      const { local } = this.#nodes.get(machine) ?? {};
      if (local === undefined || local.isClosed) return;
      if (isOn) world.marks.hit('cordon');
      world.tell('job', machine, `${machine.name} is ${isOn ? 'cordoned' : 'uncordoned'}`);
      void local.setCordon(isOn, null);
    };
    for (let left = this.#dice.between(1, 6); left > 0; left -= 1) {
      const machine = this.#dice.pick(world.machines);
      const isOn = this.#dice.chance(700_000);
      world.after(this.#dice.between(0, calmUs - 1), () => set(machine, isOn));
    }
    // A moment later, when every process runs again.
    world.after(calmUs + MS, () => world.machines.forEach((machine) => set(machine, false)));
  }

  #drawStop(): void {
    const world = this.#world;
    const atUs = this.#dice.between(0, Math.max(0, world.plan.calmUs - SKEW_US - 1));
    for (const node of world.plan.nodes.keys()) {
      const downUs = this.#dice.between(MS, this.#leaseUs);
      world.after(atUs + this.#dice.between(0, SKEW_US), () =>
        world.inject({ atUs, do: 'leave', node, downUs }),
      );
    }
  }

  /** Cordons some machines or all at once. Those have the higher priority. */
  async #cordon(machines: Machine[], pass: (leases: number) => Promise<void>): Promise<void> {
    const world = this.#world;
    const { violations } = world.observer;
    const cordoned = this.#dice.some(machines, this.#dice.between(1, machines.length));
    const willing = machines.length - cordoned.length;
    const stops = new Map(machines.map((machine) => [machine, new AbortController()]));
    const working = new Set<Machine>();
    let running: Machine | null = null;
    let isSettled = false;
    let isOver = false;
    let tenures = 0;
    const begins = (machine: Machine, what: string): void =>
      violations.check(
        'jobs.C1',
        !isSettled || isOver || willing === 0 || !cordoned.includes(machine),
        world.nowUs,
        () => `${machine.name} began '${what}' although it is cordoned`,
      );
    for (const machine of machines) {
      const { node } = this.#nodes.get(machine)!;
      const priority = cordoned.includes(machine) ? 1 : 0;
      const work = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
        begins(machine, WORKER);
        working.add(machine);
        await untilAborted(signal);
        await this.#sleep(machine, this.#leaseUs / 2);
        working.delete(machine);
      };
      const run = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
        begins(machine, ROUNDS);
        running = machine;
        await this.#sleep(machine, this.#leaseUs);
        running = null;
        const words = (): string => `a run on ${machine.name} was told to stop`;
        violations.check('jobs.C3', isOver || !signal.aborted, world.nowUs, words);
      };
      node.on('elected', ({ election }) => {
        if (isOver || (election !== WORKER && election !== ROUNDS)) return;
        const words = (): string => `'${election}' is handed back and forth`;
        violations.check('jobs.C2', (tenures += 1) <= TENURES_MAX, world.nowUs, words);
      });
      void node.lead(WORKER, work, { priority, signal: stops.get(machine)!.signal });
      void node.schedule(ROUNDS, '* * * * * *', run);
    }
    await pass(3);
    let pending = cordoned.length;
    for (const machine of cordoned) {
      const { node } = this.#nodes.get(machine)!;
      world.tell('job', machine, `${machine.name} is cordoned`);
      void node.cordon().then(({ kept }) => {
        pending -= 1;
        const isIdle = !working.has(machine) && running !== machine;
        violations.check(
          'jobs.C1',
          willing === 0 || (isIdle && !kept.includes(WORKER) && !kept.includes(ROUNDS)),
          world.nowUs,
          () => `cordon resolved on ${machine.name}, which still had work that could move`,
        );
      });
    }
    for (let leases = 0; leases < 20 && (pending > 0 || leases < 2); leases += 1) await pass(1);
    violations.check('jobs.C1', pending === 0, world.nowUs, () => 'a cordon did not resolve');
    isSettled = true;
    const [leader] = working;
    const termOf = (): number =>
      leader === undefined ? 0 : this.#nodes.get(leader)!.local.termOf(WORKER);
    const term = termOf();
    await pass(1);
    violations.check(
      'jobs.C2',
      term > 0 && termOf() === term,
      world.nowUs,
      () => `with ${cordoned.length} of ${machines.length} nodes cordoned, no leader stayed`,
    );
    // The next leader shows how the cordoned nodes bid.
    if (willing > 1 && leader !== undefined) stops.get(leader)!.abort();
    await pass(2);
    isOver = true;
    world.marks.hit(willing === 0 ? 'all-cordoned' : 'cordon-rehearsed');
  }

  /** Stops the holder of a job that drains for longer than a lease, with some others or all. */
  async #stop(machines: Machine[], pass: (leases: number) => Promise<void>): Promise<void> {
    const world = this.#world;
    const { violations } = world.observer;
    const { voters } = world.voters();
    const holder = this.#dice.pick(machines);
    const others = machines.filter((machine) => machine !== holder);
    const stopping = this.#dice.chance(HALF)
      ? others
      : this.#dice.some(others, this.#dice.between(1, others.length));
    const stoppingVoters = stopping.filter(({ member }) => voters.includes(member));
    const keepsQuorum = hasQuorumWithout(stopping, voters);
    const { node, local } = this.#nodes.get(holder)!;
    // The drain lasts for two leases.
    const leases = this.#dice.chance(HALF) ? 3.5 : 1.6;
    let isWorking = false;
    void node.lead(DRAINER, async ({ signal, term }) => {
      isWorking = true;
      await untilAborted(signal);
      await this.#sleep(holder, leases * this.#leaseUs);
      isWorking = false;
      violations.check(
        leases > 2 && keepsQuorum ? 'jobs.G3' : 'jobs.G1',
        !local.isClosed && local.termOf(DRAINER) === term,
        world.nowUs,
        () => `${holder.name} lost its lease while its job drained`,
      );
    });
    await pass(2);
    if (!isWorking) return;
    const isHolderLate =
      this.#dice.chance(HALF) && !keepsQuorum && this.#leaseUs <= SKEWED_LEASE_MAX_US;
    const close = async (machine: Machine): Promise<void> => {
      const process = machine.process!;
      const { node: its } = this.#nodes.get(machine)!;
      world.tell('leave', machine, `${machine.name} leaves`);
      world.enter(machine, () => process.node.catchUp());
      process.isLeaving = true;
      await its.close();
      // A change of voters that was asked for during the faults may take effect only now.
      if (machine !== holder && keepsQuorum && hasQuorumWithout(stopping, world.voters().voters))
        violations.check(
          'jobs.G2',
          isWorking,
          world.nowUs,
          () => `${machine.name} waited for a drain although the quorum did not need it`,
        );
    };
    // A late holder stops just after the voter whose leave would end the quorum.
    let spare = voters.length - majorityOf(voters.length);
    for (const machine of isHolderLate ? stoppingVoters : []) {
      const { local: its } = this.#nodes.get(machine)!;
      const leave = its.leave.bind(its);
      its.leave = (timeoutMs) => {
        if (spare-- === 0) world.after(SKEW_US, () => void close(holder));
        return leave(timeoutMs);
      };
    }
    for (const machine of isHolderLate ? stopping : [holder, ...stopping])
      world.after(0, () => void close(machine));
    await pass(4);
    world.marks.hit(keepsQuorum ? 'stop-with-quorum' : 'stop-together');
  }

  #sleep(machine: Machine, forUs: number): Promise<void> {
    return sleepIn(this.#world, machine, machine.process!, Math.round(forUs));
  }
}
