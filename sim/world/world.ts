import { ms } from '../../src/common/clocks.ts';
import type { Address } from '../../src/common/address.ts';
import type { Member } from '../../src/common/member.ts';
import { createRandom } from '../../src/common/random.ts';
import type { Runtime } from '../../src/common/runtime.ts';
import type { Write } from '../../src/election/persistence.ts';
import type { Configuration } from '../../src/election/reconfiguration/configuration.ts';
import type { ElectionChange } from '../../src/election/host.ts';
import type { MembershipChange } from '../../src/membership/host.ts';
import type { PartChange } from '../../src/election/per-partition/part-claim.ts';
import type { Observer } from '../invariants/observer.ts';
import { EventQueue } from '../kernel/event-queue.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import type { Trace } from '../kernel/trace.ts';
import { type Plan, type Step, isStill, lockNamesOf, orderOf } from '../plan/plan.ts';
import { membershipConfigOf, stableAfterMs } from '../plan/timings.ts';
import type { MessagePath, Payload } from '../run/transports.ts';
import { Addresses } from './addresses.ts';
import { Application } from './application.ts';
import { Blocks } from './blocks.ts';
import { ProcessClock } from './clock.ts';
import { Disk } from './disk.ts';
import type { Datagram, Event, Prober } from './events.ts';
import { Faults } from './faults.ts';
import { INBOX_MAX, Machine, type Process, assertServed, canRun, leaseEndOf } from './machine.ts';
import { lie } from './false-views.ts';
import { Marks } from './coverage.ts';
import { Network } from './network.ts';
import type { ApplicationPort } from './application-port.ts';
import type { NodeFactory } from './node-interface.ts';
import { describeChange, describePartition } from './describe.ts';
import { RecordUsers } from './record-users.ts';
import { Triggers } from './triggers.ts';
import { VotersInForce } from './voters-in-force.ts';
import type { Detail, Watcher } from './watcher.ts';

/** More events than this at one moment are taken for an endless loop. */
const AT_ONCE_MAX = 20_000;

export interface WorldOptions {
  readonly plan: Plan;
  readonly node: NodeFactory;
  readonly messagePath: MessagePath;
  readonly trace: Trace;
  readonly observer: Observer;
  /** The application on the nodes. Default: `Application`. */
  readonly application?: (world: World) => ApplicationPort;
}

/**
 * Machines, the processes on them and the network between them, in true time. A world executes a
 * plan event by event. After each event, the observer checks the process that it concerned.
 */
export class World {
  readonly plan: Plan;
  readonly machines: Machine[];
  /** Another computer, where a supervisor may start a process again; null if no step does that. */
  readonly spare: Machine | null = null;
  readonly network: Network;
  readonly records: RecordUsers;
  readonly marks = new Marks();
  readonly trace: Trace;
  watcher: Watcher | null = null;
  nowUs = 0;
  /** Whether the chaos is over. */
  isCalm = false;
  readonly #queue = new EventQueue<Event>();
  readonly observer: Observer;
  readonly #node: NodeFactory;
  readonly messagePath: MessagePath;
  readonly #application: ApplicationPort;
  /** Null if the nodes have no `maxBlockMs`. */
  readonly blocks: Blocks | null;
  readonly #faults: Faults;
  readonly #addresses: Addresses;
  readonly #triggers = new Triggers((delayUs, run) => this.after(delayUs, run));
  /** The last leader of each election, and the one before it. */
  readonly #leaders = new Map<string, { last: Machine; former: Machine | null }>();
  readonly #voters: VotersInForce;
  /** Number of events at the current moment. */
  #atOnce = 0;
  /** Datagrams that wait until a jam ends. */
  #jammed: { readonly from: Machine; readonly to: Machine; readonly event: Event }[] = [];

  constructor(options: WorldOptions) {
    const { plan } = options;
    this.plan = plan;
    this.trace = options.trace;
    this.observer = options.observer;
    this.#node = options.node;
    this.messagePath = options.messagePath;
    this.machines = plan.nodes.map((node, index) => new Machine(index, node, this.#diskFor(index)));
    if (plan.steps.some((step) => step.do === 'overlap')) {
      const { length } = plan.nodes;
      this.spare = new Machine(
        length,
        { ...plan.nodes[0]!, name: `n${length + 1}`, witness: false },
        this.#diskFor(length),
      );
      this.machines.push(this.spare);
    }
    this.#voters = new VotersInForce(plan, this.machines);
    this.#addresses = new Addresses(this.machines);
    this.network = new Network(plan.seed, this.machines.length, plan.noise);
    this.records = new RecordUsers(this);
    const application = options.application?.(this) ?? new Application(this);
    const { maxBlockUs } = plan;
    this.blocks = maxBlockUs === undefined ? null : new Blocks(this, application, maxBlockUs);
    this.#application = this.blocks ?? application;
    this.#faults = new Faults(this);
    for (const machine of this.machines)
      if (machine !== this.spare)
        this.after(machine.plan.startUs, () => this.start(machine, false));
    for (const step of plan.steps) {
      if (step.when === undefined) this.after(step.atUs, () => this.#faults.run(step));
      else this.#triggers.add(step.when, () => this.#faults.run(step));
    }
    this.after(plan.calmUs, () => this.#faults.calm());
    if ((plan.parts ?? []).length > 0) this.after(0, () => this.#checkParts());
  }

  /** Runs until true time `untilUs`, or until `stop` returns true after an event. */
  run(untilUs: number, stop: () => boolean = () => false): void {
    while (!stop() && this.step(untilUs));
    if (!stop()) this.nowUs = Math.max(this.nowUs, untilUs);
  }

  /** Runs the next event if it is due by `untilUs`. @returns Whether there was one. */
  step(untilUs: number): boolean {
    const nextUs = this.#queue.nextUs;
    if (nextUs > untilUs) return false;
    this.#atOnce = nextUs === this.nowUs ? this.#atOnce + 1 : 0;
    if (this.#atOnce > AT_ONCE_MAX) return this.#reportEndlessLoop();
    this.nowUs = nextUs;
    const event = this.#queue.pop();
    switch (event.kind) {
      case 'datagram':
        this.#arrive(event);
        break;
      case 'timer':
        this.#onTimer(event.machine, event.process);
        break;
      case 'act':
        event.act();
        break;
    }
    return true;
  }

  /** Reports events that cause each other without end at one moment. */
  #reportEndlessLoop(): false {
    if (this.#atOnce === AT_ONCE_MAX + 1)
      this.observer.stepped(
        'the cluster',
        false,
        `${AT_ONCE_MAX} things happened at one moment, and there was no end to it`,
        this.nowUs,
      );
    return false;
  }

  /** Executes a step now that is not in the plan. Call it between two events, or in `after`. */
  inject(step: Step): void {
    this.#faults.run(step);
  }

  /** Runs `act` in `delayUs`. */
  after(delayUs: number, act: () => void): void {
    this.#queue.push(this.nowUs + delayUs, { kind: 'act', act });
  }

  /** Runs a transition later, if the process still exists. A stopped one must resume first. */
  later(machine: Machine, process: Process, delayUs: number, act: () => void): void {
    const run = (): void => {
      if (machine.process !== process) return;
      if (canRun(machine, process)) this.enter(machine, act);
      else process.deferred.push(run);
    };
    this.after(delayUs, run);
  }

  /** Starts a new instance on a machine without a process. */
  start(machine: Machine, newAddress: boolean): void {
    if (machine.process !== null || machine.isGone) return;
    if (newAddress) this.#addresses.takeNextPort(machine);
    machine.boots += 1;
    if (this.plan.earlierGrantUs !== undefined && machine.boots === 2 && !this.isCalm)
      this.marks.hit('lease-shortened');
    const boot =
      1 + (keyed(this.plan.seed, Domain.boot, machine.index, machine.boots) % 0xffff_fffe);
    const process: Process = {
      boot,
      address: machine.address,
      clock: new ProcessClock(machine.clock),
      startedUs: this.nowUs,
      node: null as never,
      receive: null,
      refused: null,
      timer: null,
      queuedUs: Infinity,
      timers: 0,
      claimed: null,
      isLeaving: false,
      blockedSinceUs: null,
      changes: [],
      partChanges: [],
      deferred: [],
    };
    machine.process = process;
    machine.become('running');
    const observer = {
      membership: (change: MembershipChange) => void process.changes.push(change),
      election: (change: ElectionChange) => void process.changes.push(change),
      partition: (change: PartChange) => void process.partChanges.push(change),
      ...(this.plan.lyingView
        ? { view: (members: ReadonlyMap<string, Member>) => this.#view(machine, members) }
        : {}),
    };
    process.node = this.#node({
      name: machine.member,
      bound:
        machine.plan.hasWrongAddress === true
          ? `192.0.2.${machine.index + 1}:7946`
          : machine.address,
      seeds: this.#addresses.seedsFor(machine, this.plan.ownSeeds === true),
      tags: {},
      elections: [...this.plan.elections, ...lockNamesOf(this.plan)],
      replaceVoterAfterMs:
        this.plan.replacesVoters === true ? 4 * ms(machine.electionConfig(this.plan).leaseUs) : 0,
      votersWanted: this.plan.replacesVoters === true ? this.plan.voters : 0,
      membership: membershipConfigOf(this.plan),
      election: machine.electionConfig(this.plan),
      write: this.#writerOf(machine, process),
      runtime: this.#runtimeOf(machine, process),
      observer,
      thread: this.blocks?.setupFor(process),
      wire: this.messagePath.wire({
        address: machine.address,
        cluster: 'simulated',
        nowUs: () => this.nowUs,
        send: (payload, to) => this.#send(machine, process, payload, to, false),
        probe: (payload, to) => this.#send(machine, process, payload, to, true),
        listen: (receive, refused) => {
          process.receive = receive;
          process.refused = refused ?? null;
        },
      }),
    });
    if (machine.handedOn !== null) this.marks.hit('planned-restart');
    machine.handedOn = null; // the new instance deletes it before it sends anything
    this.observer.started(machine.name);
    this.observer.reachedAt(machine.member, boot, machine.address);
    this.tell('start', machine, `${machine.name} starts at ${machine.address}`);
    this.records.started(machine, process);
    this.enter(machine, () => process.node.begin());
    if (machine.plan.witness === true) {
      for (const election of this.plan.elections)
        this.enter(machine, () => process.node.watch(election));
      return;
    }
    for (const election of this.plan.elections)
      this.enter(machine, () =>
        process.node.campaign(election, machine.plan.priority, orderOf(this.plan, election)),
      );
    for (const part of this.plan.parts ?? [])
      this.enter(machine, () =>
        process.node.campaignInPart(part, machine.plan.priority, stableAfterMs(this.plan)),
      );
  }

  #diskFor(index: number): Disk {
    let draws = 0;
    const disk = new Disk({
      after: (delayUs, act) => this.after(delayUs, act),
      draw: () => keyed(this.plan.seed, Domain.disk, index, (draws += 1)),
    });
    disk.latencyUs = this.plan.diskUs ?? 0;
    return disk;
  }

  /** How a process writes to its disk. A stopped one hears of the outcome when it resumes. */
  #writerOf(machine: Machine, process: Process): Write {
    return (change, done) =>
      machine.disk.write(change, (failure) => {
        if (failure !== null) this.marks.hit('not-written');
        const tell = (): void => this.enter(machine, () => done(failure));
        if (machine.state === 'running') tell();
        else process.deferred.push(tell);
      });
  }

  /** Gives the host another address, without telling the process. */
  move(machine: Machine): void {
    this.#addresses.move(machine);
    if (machine.process === null) return;
    machine.process.address = machine.address;
    this.observer.reachedAt(machine.member, machine.process.boot, machine.address);
  }

  /**
   * Looks up the names of seeds again, as nodes always do. It matters only if all hosts have moved.
   */
  lookUpSeeds(): void {
    const isOwn = this.plan.ownSeeds === true;
    if (!this.#addresses.haveAllMoved) return;
    for (const machine of this.machines) {
      const { process } = machine;
      if (process?.isLeaving === false)
        this.enter(machine, () => process.node.join(this.#addresses.seedsFor(machine, isOwn)));
    }
  }

  /** Ends the process at once. What it has sent still arrives. */
  crash(machine: Machine, isPowerCut = false): void {
    if (isPowerCut) machine.handedOn = null; // that file is not synced
    if (machine.process === null) return;
    if (machine.disk.abandon(isPowerCut)) this.marks.hit('write-lost');
    // A machine stays suspended only while it has a process.
    if (machine.state === 'suspended') machine.clock.resume(this.nowUs);
    this.tell('crash', machine, `${machine.name} ${isPowerCut ? 'loses its power' : 'crashes'}`);
    this.observer.crashed(machine, machine.process.boot, this.nowUs);
    this.#application.crashed?.(machine);
    machine.process = null;
    machine.inbox = [];
    machine.downSinceUs = this.nowUs;
    machine.become('down');
  }

  /** Runs one transition of a node, and handles all that it causes. */
  enter(machine: Machine, step: () => void): void {
    const { process } = machine;
    if (process === null || machine.state !== 'running') return;
    let failure: unknown = null;
    try {
      step();
    } catch (error) {
      failure = error;
    }
    this.#entered(machine, process, false, failure);
  }

  /** Runs the transition in which a node receives a datagram. */
  #deliver(machine: Machine, payload: Payload, from: Address): void {
    const { process } = machine;
    if (process === null || machine.state !== 'running') return;
    let failure: unknown = null;
    try {
      process.receive?.(payload, from);
    } catch (error) {
      failure = error;
    }
    this.#entered(machine, process, true, failure);
  }

  #entered(machine: Machine, process: Process, receiving: boolean, failure: unknown): void {
    this.observer.stepped(machine.name, receiving, failure, this.nowUs);
    if (failure !== null) return;
    this.watcher?.touched(machine);
    this.blocks?.checks.check(machine, process, this.nowUs);
    if (process.changes.length + process.partChanges.length === 0)
      return this.observer.check(machine, process, true, this.nowUs); // the usual case
    const changes = process.changes.splice(0);
    for (const change of changes) this.#onChange(machine, process, change);
    const partChanges = process.partChanges.splice(0);
    for (const change of partChanges) this.#onPartChange(machine, process, change);
    this.observer.check(machine, process, true, this.nowUs);
    for (const change of changes)
      if (machine.process === process) this.#application.onChange(machine, process, change);
    for (const change of partChanges)
      if (machine.process === process) this.#application.onPartChange?.(machine, process, change);
  }

  /** Reports that the process has stopped. */
  stopped(machine: Machine): void {
    this.observer.stopped(machine.name, this.nowUs);
    this.#application.stopped?.(machine);
  }

  /** Stops the process, as SIGSTOP does, until `resume` is called. */
  pause(machine: Machine): void {
    machine.become('paused');
    this.tell('pause', machine, `${machine.name} stands still`);
    this.stopped(machine);
  }

  /** Reports that the application's job of that tenure has ended. */
  jobEnded(process: Process, election: string, term: number): void {
    this.observer.jobEnded(process, election, term);
    process.node.jobEnded(election, term);
  }

  /** Lets the observer check a machine whose state or clocks changed. */
  check(machine: Machine): void {
    const { process } = machine;
    if (process === null) return;
    this.watcher?.touched(machine);
    this.observer.check(machine, process, machine.state !== 'suspended', this.nowUs);
    if (machine.state !== 'suspended') this.blocks?.checks.check(machine, process, this.nowUs);
  }

  /** Updates when the timer is due and the lease ends, after a change of the clocks. */
  clockChanged(machine: Machine): void {
    const { process } = machine;
    if (process?.timer != null && machine.state !== 'suspended') {
      process.timer.dueUs = machine.clock.when(process.timer.localUs);
      this.#arm(machine, process);
    }
    this.check(machine);
  }

  /** Resumes a process. Either overdue timers or waiting datagrams come first. */
  resume(machine: Machine, wakeFirst: 'timers' | 'datagrams'): void {
    const { process } = machine;
    if (process === null) return;
    machine.become('running');
    machine.strainUntilUs = Math.max(machine.strainUntilUs, this.nowUs);
    this.tell('resume', machine, `${machine.name} runs again`);
    this.observer.resumed(machine.name, process, this.nowUs);
    this.#application.resumed?.(machine);
    this.check(machine);
    if (wakeFirst === 'timers') this.#fire(machine, process);
    for (const { payload, from } of machine.inbox.splice(0)) this.#deliver(machine, payload, from);
    if (process.timer !== null) {
      process.timer.dueUs = Math.max(this.nowUs, machine.clock.when(process.timer.localUs));
      this.#fire(machine, process);
      this.#arm(machine, process);
    }
    for (const act of process.deferred.splice(0)) if (machine.process === process) act();
  }

  /** Sends jammed datagrams on wherever the jam has ended. */
  release(): void {
    const jammed = this.#jammed;
    this.#jammed = [];
    for (const entry of jammed) {
      if (this.network.isCut(entry.from.index, entry.to.index)) this.#jammed.push(entry);
      else {
        this.marks.hit('jam-released');
        this.#queue.push(
          this.network.releaseUs(entry.from.index, entry.to.index, this.nowUs),
          entry.event,
        );
      }
    }
  }

  /** The newest configuration that any node uses. */
  voters(): Configuration {
    return this.#voters.newest();
  }

  tell(kind: string, machine: Machine | null, text: string, detail?: Detail): void {
    this.trace.tell(this.nowUs, kind, machine?.index ?? -1, machine?.name ?? '', text);
    this.watcher?.told(kind, machine, text, detail);
  }

  /** The machine that leads by its own clock and can act; null if there is none. */
  leaderOf(election: string): Machine | null {
    const leads = ({ process, state }: Machine): boolean =>
      process !== null &&
      state !== 'suspended' &&
      process.clock.when(leaseEndOf(process, election), this.nowUs) > this.nowUs;
    return this.machines.find(leads) ?? null;
  }

  /** The machine that led before the present or last leader. */
  formerLeaderOf(election: string): Machine | null {
    return this.#leaders.get(election)?.former ?? null;
  }

  #view(machine: Machine, members: ReadonlyMap<string, Member>): ReadonlyMap<string, Member> {
    if (this.isCalm) return members;
    this.marks.hit('lying-view');
    return lie(this.plan.seed, machine.index, this.nowUs, members);
  }

  #send(
    machine: Machine,
    process: Process,
    payload: Payload,
    address: Address,
    connected: boolean,
  ): void {
    const to = this.#addresses.resolve(process.address, address);
    const target = this.#addresses.at(to);
    const bytes = this.messagePath.sizeOf(payload);
    this.observer.sent(machine.name, bytes, machine.process !== process, this.nowUs);
    this.blocks?.checks.sends(machine, process, this.nowUs);
    if (machine.process !== process || target === undefined) return;
    const { network, messagePath } = this;
    const fate = network.send(machine.index, target.index, bytes, this.nowUs);
    if (fate === 'lost') return;
    const carried = fate === 'arrives' && network.damaged ? messagePath.damage(payload) : payload;
    const event: Event = {
      kind: 'datagram',
      to,
      from: process.address,
      payload: carried,
      prober: connected ? { machine, process } : null,
    };
    if (fate === 'jammed') return void this.#jammed.push({ from: machine, to: target, event });
    this.#queue.push(network.arrivesUs, event);
    if (network.againUs > 0) this.#queue.push(network.againUs, event);
  }

  #arrive(datagram: Datagram): void {
    const { to, from, payload, prober } = datagram;
    const machine = this.#addresses.at(to);
    const process = machine?.process ?? null;
    if (
      machine === undefined ||
      process === null ||
      process.address !== to ||
      machine.state === 'suspended'
    ) {
      this.marks.hit('datagram-to-nobody');
      if (prober !== null && machine !== undefined && machine.state !== 'suspended')
        this.#refuse(machine, to, prober);
      return;
    }
    if (machine.state === 'running' && this.nowUs < machine.busyUntilUs) {
      if (machine.backlog >= INBOX_MAX) return this.marks.hit('inbox-overflow');
      machine.backlog += 1;
      return this.#later(machine, datagram);
    }
    this.trace.record(this.nowUs, 'datagram', machine.index, this.#addresses.at(from)?.index ?? -1);
    machine.busyUntilUs = this.nowUs + machine.eachUs;
    if (machine.state === 'running') return this.#deliver(machine, payload, from);
    if (machine.inbox.length < INBOX_MAX) machine.inbox.push({ payload, from });
    else this.marks.hit('inbox-overflow');
  }

  /** Delivers the datagram when the processor is free. */
  #later(machine: Machine, datagram: Datagram): void {
    this.after(machine.busyUntilUs - this.nowUs, () => {
      machine.backlog -= 1;
      this.#arrive(datagram);
    });
  }

  /** Lets the host report that the port is closed, unless the plan has silent hosts. */
  #refuse(host: Machine, to: Address, { machine, process }: Prober): void {
    if (this.plan.silentHosts === true) return;
    const fate = this.network.send(host.index, machine.index, 0, this.nowUs);
    if (fate === 'jammed') return;
    this.marks.hit('refusal');
    const tell = (): void => {
      if (machine.process === process && machine.state === 'running')
        this.enter(machine, () => process.refused?.(to));
    };
    if (fate === 'arrives') this.after(this.network.arrivesUs - this.nowUs, tell);
  }

  #onTimer(machine: Machine, process: Process): void {
    if (machine.process !== process || process.queuedUs !== this.nowUs) return;
    process.queuedUs = Infinity;
    if (machine.state !== 'running') return; // `resume` checks the timer
    this.#fire(machine, process);
    this.#arm(machine, process);
  }

  #fire(machine: Machine, process: Process): void {
    const { timer } = process;
    if (
      timer === null ||
      timer.dueUs > this.nowUs ||
      machine.clock.monotonicUs(this.nowUs) < timer.localUs
    )
      return;
    if (this.nowUs < machine.busyUntilUs) {
      timer.dueUs = machine.busyUntilUs;
      return;
    }
    process.timer = null;
    machine.busyUntilUs = this.nowUs + machine.eachUs;
    this.trace.record(this.nowUs, 'timer', machine.index);
    this.enter(machine, () => {
      timer.wake();
      assertServed(process, this.nowUs);
    });
  }

  /**
   * Makes sure that a queue entry comes no later than the timer. One that comes too early arms it
   * again.
   */
  #arm(machine: Machine, process: Process): void {
    const dueUs = process.timer?.dueUs ?? Infinity;
    if (dueUs === Infinity || machine.process !== process || dueUs >= process.queuedUs) return;
    process.queuedUs = Math.max(this.nowUs, dueUs);
    this.#queue.push(process.queuedUs, { kind: 'timer', machine, process });
  }

  #runtimeOf(machine: Machine, process: Process): Runtime {
    return {
      elapsedUs: () => process.clock.elapsedUs(this.nowUs),
      now: () => process.clock.read(this.nowUs),
      random: createRandom(keyed(this.plan.seed, Domain.dice, machine.index, machine.boots)),
      boot: process.boot,
      wakeAt: (localUs, wake) => {
        if (process.timer?.localUs === localUs) return; // unchanged in most transitions
        process.timers += 1;
        const { latenessUs } = this.plan.noise;
        const lateUs =
          latenessUs === 0 || this.isCalm
            ? 0
            : keyed(this.plan.seed, Domain.lateness, machine.index, process.timers) % latenessUs;
        process.timer =
          localUs === Infinity
            ? null
            : { localUs, wake, dueUs: Math.max(this.nowUs, machine.clock.when(localUs)) + lateUs };
        this.#arm(machine, process);
      },
    };
  }

  #onChange(machine: Machine, process: Process, change: MembershipChange | ElectionChange): void {
    this.tell(change.type, machine, `${machine.name} ${describeChange(change)}`, { change });
    this.observer.onChange(machine, process, change, this.nowUs);
    if (change.type === 'voters') {
      this.marks.hit(change.settled ? 'voters-settled' : 'voters-installed');
      this.observer.votersChanged(this.#voters.byNode(), this.nowUs);
    }
    if (change.type === 'elected') {
      const before = this.#leaders.get(change.name);
      if (before?.last !== machine)
        this.#leaders.set(change.name, { last: machine, former: before?.last ?? null });
    }
    const hasFailed = change.type === 'member' && change.after.state === 'failed';
    this.#triggers.happened(hasFailed ? 'failed' : change.type);
  }

  #onPartChange(machine: Machine, process: Process, change: PartChange): void {
    this.tell(`part-${change.type}`, machine, `${machine.name} ${describePartition(change)}`, {
      partChange: change,
    });
    this.observer.onPartChange(machine, process, change, this.nowUs);
    this.marks.hit(`part-${change.type}`);
  }

  /** Checks every half second that each part has one leader. */
  #checkParts(): void {
    // With noise, a part may have two leaders until they hear of each other.
    const isJudged = this.isCalm || isStill(this.plan);
    this.observer.checkParts(
      isJudged ? this.machines : [],
      (from, to) => this.network.isCut(from, to),
      this.nowUs,
    );
    this.after(500_000, () => this.#checkParts()); // parts change seldom
  }
}
