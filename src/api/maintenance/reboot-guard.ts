import { ms } from '../../common/clocks.ts';
import { TRIAL_MS, isCordoned, readCordon } from '../../common/tags/cordon.ts';
import { machinesOf } from '../../common/machines.ts';
import { majorityOf } from '../../common/majority.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { isControls } from '../../common/names/controls-name.ts';
import type { Internals } from '../internals.ts';
import { failuresByNode, failuresIn, isLasting, rowOf } from '../../exchange/job-list/rows.ts';
import { RECORD_PREFIX, decodeRecord } from '../jobs/schedule/schedule-record.ts';
import type { Survey } from '../../node/elections/survey.ts';
import { NODES_AT_ONCE } from '../../node/voters/reach.ts';
import { pause } from '../../node/waiting.ts';
import { StayingNodes, isGoing } from './staying-nodes.ts';

const LOOK_AGAIN_MS = 100;
/** How long to wait for evidence, at least and in leases. Each probe may be lost. */
const WAIT_MS = 5_000;
const WAIT_LEASES = 2;
/**
 * Minimum looks for evidence: the first only sends the probes, and one survey can take all the
 * time.
 */
const LOOKS_MIN = 3;

/** The cluster at one moment. */
interface View {
  readonly survey: Survey;
  readonly members: ReadonlyMap<string, Member>;
  /** The members on this machine, and those on any machine with a cordon. */
  readonly here: ReadonlySet<string>;
  readonly besideCordon: ReadonlySet<string>;
  readonly votesHere: boolean;
  readonly needed: number;
  /** The voters of other machines that answer and can write, by whether they are going. */
  readonly willing: readonly string[];
  readonly going: readonly string[];
}

/**
 * Decides once whether this machine may be switched off: only if a node that stays has taken each
 * of its jobs, and reaches a quorum of voters that stay. If the machine votes, every other leader
 * and at least one voter must reach such a quorum too. All that must still hold after a trial, in
 * which the jobs run on their successors and the voters test their disks.
 */
export class RebootGuard {
  readonly #on: Pick<Internals, 'backend' | 'placement' | 'cordoning'>;
  #staying: StayingNodes;
  /** The elections before the work moved. */
  #before: Survey | null = null;
  /** The jobs of this node, and what other nodes on this machine led before the cordon. */
  readonly #own = new Set<string>();
  readonly #beside = new Set<string>();
  /** Finds the jobs that fail on this machine too, which lose nothing when it goes. */
  #failureHere = failuresIn([]);
  /** The node of this machine on which each worker and item worked before the cordon. */
  readonly origins = new Map<string, string>();
  /** The last leader of each job. Thousands of jobs may never all have one at the same moment. */
  readonly #takers = new Map<string, string>();
  /** The taker on which a job has crashed since the trial began. */
  readonly #crashedOn = new Map<string, string>();
  /** How much longer successors need to show that an earlier, slow failure is over. */
  #longerMs = 0;
  /** The jobs of this machine that failed on their successors at the last look. */
  failing: readonly string[] = [];
  /** The voters that each node has been shown to reach. */
  readonly #reach = new Map<string, ReadonlySet<string>>();
  /** The term of each lease that had too few votes at the last look; null before the first. */
  #shortOfVotes: ReadonlyMap<string, number> | null = null;

  constructor(on: Pick<Internals, 'backend' | 'placement' | 'cordoning'>) {
    this.#on = on;
    this.#staying = new StayingNodes(on.backend);
  }

  /** Call this before the work moves. @returns A cause of refusal that is certain already. */
  async begin(): Promise<string | null> {
    const { backend, placement } = this.#on;
    for (const name of placement.names) this.#own.add(name);
    const view = await this.#look(false);
    this.#before = view.survey;
    for (const [name, { leader }] of view.survey.elections)
      if (leader !== backend.settings.name && view.here.has(leader ?? '')) this.#beside.add(name);
    const { rows } = await backend.askTroubles([...view.here]);
    // A schedule moves after a failed run, so the failure may have been on another node.
    const failedRuns = [...view.survey.elections]
      .filter(
        ([name, { leader }]) =>
          view.here.has(leader ?? '') && lastOutcomeOf(name, view) === 'failed',
      )
      .map(([name]) => rowOf('run-failed', name));
    this.#failureHere = failuresIn([...rows.filter(isLasting), ...failedRuns]);
    // Leave out schedules, which return by themselves. Only they have records in this survey.
    for (const [name, { leader, record }] of view.survey.elections) {
      const isJob =
        record === null && !isControls(name) && (this.#own.has(name) || this.#beside.has(name));
      if (isJob && view.here.has(leader ?? '') && !this.#failureHere(name))
        this.origins.set(name, leader!);
    }
    return view.votesHere ? quorumObstacle(view, view.willing) : null;
  }

  /**
   * Call this when the cordon is published and the work has left. It waits a little for evidence.
   *
   * @returns Why the machine must stay on; null if it may go.
   */
  async obstacle(kept: readonly string[], isStrict: boolean): Promise<string | null> {
    const { backend, placement } = this.#on;
    for (const name of placement.names) this.#own.add(name);
    const obstacle = await this.#awaitEvidence(kept, isStrict);
    if (obstacle !== null) return obstacle;
    const stopWatching = this.#watchCrashes();
    await pause(backend, TRIAL_MS, backend.closing.signal);
    // Only a new probe shows that a node's tags are those from after the trial.
    this.#staying = new StayingNodes(backend);
    return this.#awaitEvidence(kept, isStrict).finally(stopWatching);
  }

  /** Decides anew after the cordon has taken jobs from successors on which they failed. */
  async obstacleAfterRescue(kept: readonly string[], isStrict: boolean): Promise<string | null> {
    const failures = kept.flatMap((name) => this.#on.cordoning.rescued.get(name) ?? []);
    this.failing = failures.map(({ name }) => name);
    const [first] = failures;
    return first === undefined
      ? this.obstacle(kept, isStrict)
      : failsOn(first.name, first.node, first.error, failures.length - 1);
  }

  /**
   * Notes takers that restart: a supervisor may be so fast that the job leads again at each look.
   */
  #watchCrashes(): () => void {
    const { backend } = this.#on;
    const boots = new Map(backend.members().map(({ name, boot }) => [name, boot]));
    const takers = [...this.#takers];
    return backend.events.on('member', ({ member }) => {
      const hasRestarted = member.boot !== boots.get(member.name);
      for (const [name, taker] of takers)
        if (taker === member.name && hasRestarted) this.#crashedOn.set(name, taker);
    });
  }

  async #awaitEvidence(kept: readonly string[], isStrict: boolean): Promise<string | null> {
    const { backend } = this.#on;
    const { runtime, closing, settings } = backend;
    const nowMs = (): number => ms(runtime.elapsedUs());
    const untilMs = nowMs() + Math.max(WAIT_MS, WAIT_LEASES * ms(settings.election.leaseUs));
    for (let looks = 1; !closing.signal.aborted; looks += 1) {
      const view = await this.#look(true);
      const { going, willing, votesHere } = view;
      // Of two that ask together, the later name gives way at once, and the earlier one waits.
      const waitsForOthers =
        isStrict && going.length > 0 && going.every((one) => one > settings.name);
      const certain = votesHere && !waitsForOthers ? quorumObstacle(view, willing) : null;
      if (certain !== null) return certain;
      const stuck = kept.filter((name) => this.#isStuck(name, view));
      if (stuck.length > 0) return notTaken(stuck);
      const obstacle = await this.#missingEvidence(view);
      if (closing.signal.aborted) break;
      if (backend.cordonReason() === null) return 'it was uncordoned meanwhile';
      if (obstacle === null || (nowMs() >= untilMs + this.#longerMs && looks >= LOOKS_MIN))
        return obstacle;
      await pause(backend, LOOK_AGAIN_MS, closing.signal);
    }
    return 'its node is closing';
  }

  async #look(isThorough: boolean): Promise<View> {
    const { backend } = this.#on;
    // A status report may share this survey, and needs these values.
    const survey = await backend.survey(new TextEncoder().encode(RECORD_PREFIX), isThorough);
    const known = backend.members();
    const members = new Map(known.map((member) => [member.name, member]));
    const machines = machinesOf(known);
    const beside = (some: readonly { readonly name: string }[]): ReadonlySet<string> => {
      const theirs = new Set(some.map(({ name }) => machines.get(name)));
      return new Set([...members.keys()].filter((name) => theirs.has(machines.get(name))));
    };
    const here = beside([backend.settings]);
    const elsewhere = survey.voters
      .filter(({ name, state, canWrite }) => state === 'answers' && canWrite && !here.has(name))
      .map(({ name }) => name);
    return {
      survey,
      members,
      here,
      besideCordon: beside(known.filter((one) => isRunning(one) && isCordoned(one))),
      votesHere: survey.voters.some(({ name }) => here.has(name) && isRunning(members.get(name))),
      needed: majorityOf(survey.voters.length),
      willing: elsewhere.filter((name) => !isGoing(members.get(name))),
      going: elsewhere.filter((name) => isGoing(members.get(name))),
    };
  }

  async #missingEvidence(view: View): Promise<string | null> {
    const { survey, members, here, votesHere, needed } = view;
    const voters = view.willing.filter((name) => this.#staying.has(members.get(name)));
    const jobs = [...new Set([...this.#own, ...this.#beside])].filter((name) =>
      survey.elections.has(name),
    );
    const left = jobs.filter((name) => !this.#isTaken(name, view));
    if (votesHere && voters.length < needed) return quorumObstacle(view, voters);
    if (!survey.isComplete) return 'too few voters have said who leads';
    if (left.length > 0) return notTaken(left);
    const failure = await this.#failureOf(jobs);
    if (failure !== null) return failure;

    const names = votesHere ? [...survey.elections.keys()] : jobs;
    const leading = names.flatMap(
      (name) => survey.elections.get(name)!.leader ?? this.#takers.get(name) ?? [],
    );
    const leaders = new Set(leading.filter((name) => !here.has(name)));
    const lacksQuorum = (node: string): boolean =>
      voters.filter((voter) => this.#reach.get(node)?.has(voter)).length < needed;
    const unproven = [...new Set([...leaders, ...(votesHere ? voters : [])])].filter(lacksQuorum);
    await this.#test(unproven, voters, survey);
    const cutOff =
      [...leaders].find(lacksQuorum) ??
      (votesHere && voters.every(lacksQuorum) ? voters[0] : undefined);
    if (cutOff === undefined) return votesHere ? this.#leaseAtRisk(view, voters) : null;
    const unreached = view.willing.filter((voter) => !this.#reach.get(cutOff)?.has(voter));
    return `without it, ${cutOff} would have no quorum (${needed} of ${survey.voters.length} voters are needed${causesOf(view, { 'it gets no vote from': unreached })})`;
  }

  /**
   * Whether no other node takes the job. A job that this node was too unhealthy to begin does not
   * count, because nothing is lost.
   */
  #isStuck(name: string, { survey, here }: View): boolean {
    const election = survey.elections.get(name);
    if (election === undefined)
      return this.#failureHere(name) !== undefined || this.#on.cordoning.wasHere(name);
    const hasNeverLeft = election.term === this.#before?.elections.get(name)?.term;
    return (hasNeverLeft || election.candidates <= 1) && here.has(election.leader ?? '');
  }

  /**
   * The first job that fails on its successor. Each must answer itself, as silence proves nothing.
   */
  async #failureOf(jobs: readonly string[]): Promise<string | null> {
    const { backend, cordoning } = this.#on;
    const takers = new Set(jobs.map((name) => this.#takers.get(name)!));
    const { rows, silent } = await backend.askTroubles([...takers]);
    const failures = failuresByNode(rows, takers);
    const failing = jobs.flatMap((name) => {
      const taker = this.#takers.get(name)!;
      const row = failures.get(taker)!(name);
      if (row?.kind === 'crashed') this.#crashedOn.set(name, taker);
      if (this.#failureHere(name) || (row === undefined && this.#crashedOn.get(name) !== taker))
        return [];
      const wasHere = cordoning.wasHere(name) || this.#beside.has(name);
      // Ignore failing items and schedules that were not here. Every node stands by for them, so
      // one dead device would forbid all reboots.
      if (!wasHere && ((row?.kind === 'throws' && row.distribution) || row?.kind === 'run-failed'))
        return [];
      return [{ name, taker, row, wasHere }];
    });
    this.failing = failing.filter(({ wasHere }) => wasHere).map(({ name }) => name);
    const trialsS = new Set(failing.map(({ row }) => (row?.kind === 'throws' ? row.trialS : 0)));
    // Extend the wait for jobs that fail slowly, unless one that fails quickly settles the matter.
    this.#longerMs = trialsS.has(0)
      ? 0
      : Math.max(this.#longerMs, ...[...trialsS].map((s) => 1_000 * s));
    const [first] = failing;
    if (first !== undefined) {
      const error = first.row && 'error' in first.row ? first.row.error : '';
      return failsOn(first.name, first.taker, error, failing.length - 1);
    }
    return silent.length === 0 ? null : `${silent[0]} has not said whether its jobs work`;
  }

  /**
   * A lease that needs the vote of this machine. A restarted voter answers before it backs them
   * all.
   */
  #leaseAtRisk({ survey, here, needed }: View, voters: readonly string[]): string | null {
    const before = this.#shortOfVotes;
    const short = new Map<string, number>();
    this.#shortOfVotes = short;
    let obstacle: string | null = null;
    for (const [name, { leader, term, backers }] of survey.elections) {
      if (leader === null || here.has(leader)) continue;
      const missing = voters.filter((one) => !backers.includes(one));
      if (voters.length - missing.length >= needed) continue;
      short.set(name, term);
      // A lease that begins or ends during a survey also lacks votes, but only in that one.
      if (before === null || before.get(name) === term)
        obstacle ??= `without it, ${leader} would lose ${name} (no vote ${missing.every((one) => survey.backed.has(one)) ? 'yet from' : 'confirmed in time by'}: ${missing.join(', ')}); try again shortly`;
    }
    return obstacle;
  }

  #isTaken(name: string, { survey, members, here, besideCordon }: View): boolean {
    const leader = survey.elections.get(name)!.leader ?? this.#takers.get(name);
    if (leader === undefined) return false;
    this.#takers.set(name, leader);
    const member = members.get(leader);
    if (!here.has(leader)) return !besideCordon.has(leader) && this.#staying.has(member);
    // Only a sibling knows which of its leases are locks, which a cordon leaves alone.
    const cordon = readCordon(member?.tags ?? {});
    const isIdle = cordon?.isOn === true && !cordon.isMoving && cordon.kept.length === 0;
    return isIdle && !this.#own.has(name);
  }

  async #test(
    nodes: readonly string[],
    voters: readonly string[],
    { backed }: Survey,
  ): Promise<void> {
    const { backend } = this.#on;
    for (let at = 0; at < nodes.length && !backend.isClosed; at += NODES_AT_ONCE)
      for (const [node, reached] of await backend.testReach(
        nodes.slice(at, at + NODES_AT_ONCE),
        voters,
      )) {
        // A voter that a leader reaches may still refuse it, as for a lease above its ceiling.
        const leads = backed.values().some((leaders) => leaders.has(node));
        const granting = reached.filter(
          (voter) => !leads || backed.get(voter)?.has(node) !== false,
        );
        this.#reach.set(node, new Set(granting));
      }
  }
}

function lastOutcomeOf(schedule: string, { survey }: View): string | undefined {
  const value = survey.elections.get(schedule)?.record?.value;
  return value ? decodeRecord(new TextDecoder().decode(value))?.last?.outcome : undefined;
}

const failsOn = (job: string, node: string, error: string, more: number): string =>
  `${job} fails on ${node}${error ? `: ${error}` : '; the log there says why'}${more > 0 ? ` (and ${more} more)` : ''}`;

const notTaken = ([first, ...more]: readonly string[]): string =>
  `no node that stays has taken ${first}${more.length > 0 ? ` and ${more.length} more` : ''}`;

/** Why `staying` are no quorum; null if they are one. */
function quorumObstacle(view: View, staying: readonly string[]): string | null {
  const { survey, needed, willing } = view;
  if (staying.length >= needed) return null;
  // If these are too few anyway, nobody has waited for their answers.
  const unsure = willing.length < needed ? [] : willing.filter((name) => !staying.includes(name));
  const answering = survey.voters.filter(({ state }) => state === 'answers').length;
  return `the quorum needs it (${answering} of ${survey.voters.length} voters answer${causesOf(view, { 'not confirmed in time': unsure })})`;
}

/** Which voters do not count, and why. */
function causesOf(
  { survey, going, members }: View,
  more: Record<string, readonly string[]>,
): string {
  return Object.entries({
    cordoned: going.filter((name) => isCordoned(members.get(name))),
    stopping: going.filter((name) => !isCordoned(members.get(name))),
    ...more,
    'cannot write': survey.voters.filter(({ canWrite }) => !canWrite).map(({ name }) => name),
  })
    .filter(([, names]) => names.length > 0)
    .map(([cause, names]) => `; ${cause}: ${names.join(', ')}`)
    .join('');
}
