import { ms } from '../../common/clocks.ts';
import { readCordon } from '../../common/tags/cordon.ts';
import { isControls } from '../../common/names/controls-name.ts';
import { machinesOf } from '../../common/machines.ts';
import type { Tags } from '../../common/member.ts';
import { isReservedTag } from '../../common/tags/reserved-tags.ts';
import { withItems } from '../../common/names/hashed-items.ts';
import { isVisitor } from '../../common/names/visitors.ts';
import type { Jobs } from '../jobs/jobs.ts';
import type { NodeBackend } from '../../node/backend.ts';
import { votersWithoutStateDir } from '../../node/driver/tags.ts';
import { type Schema, numeric } from '../../node/options/arguments.ts';
import type {
  ClusterStatus,
  CurrentWarning,
  MemberStatus,
  StatusOptions,
} from './cluster-status.ts';
import { RunErrors } from './run-errors.ts';
import { ItemNames } from './item-names.ts';
import { fleetReport } from './fleet.ts';
import { jobsReport } from './jobs.ts';
import { allElections, leadsOf, summarise } from './elections.ts';
import { Gatherer } from './gatherer.ts';
import { candidatesIn, conditionsOfLinks, conditionsOfMtu, unreachedBy } from './links.ts';
import { conditionsOfMachines } from './machines.ts';
import { formatQuorum, quorumStatus } from './quorum.ts';
import { condition } from './conditions.ts';
import type { Row } from '../../exchange/job-list/rows.ts';
import { firstOf } from '../../common/text/words.ts';
import { servicesReport } from './services.ts';
import { conditionsOfStanding, standingIn } from './standing.ts';
import { RecentWarnings } from './recent-warnings.ts';

const LIMIT = 100;
const OPTIONS: Schema<StatusOptions> = {
  limit: numeric(
    (limit) => limit >= 0 && Math.floor(limit) === limit,
    'must be a whole number from 0, or Infinity',
  ),
};

/** Puts `ClusterNode.status` together. */
export class StatusReporter {
  readonly #backend: NodeBackend;
  readonly #jobs: Jobs;
  readonly #gatherer: Gatherer;
  readonly #runErrors: RunErrors;
  readonly #items: ItemNames;
  readonly #warnings = new RecentWarnings();

  constructor(backend: NodeBackend, jobs: Jobs) {
    this.#jobs = jobs;
    this.#backend = backend;
    this.#gatherer = new Gatherer(backend);
    this.#runErrors = new RunErrors(backend);
    this.#items = new ItemNames(backend, (election) => jobs.itemOf(election)?.item);
    const { events, runtime } = backend;
    events.on('warning', (warning) =>
      this.#warnings.record(warning, Math.floor(runtime.now().wallMs), ms(runtime.elapsedUs())),
    );
  }

  async status(options: StatusOptions): Promise<ClusterStatus> {
    const backend = this.#backend;
    const { limit = LIMIT } = backend.check.options('status', options, OPTIONS);
    const gathered = await this.#gatherer.gather();
    const { survey, lists, reach, links, ofStandbys } = gathered;
    const candidates = candidatesIn(lists.rows);
    const ofMtu = conditionsOfMtu(backend.members());
    const { voters } = survey;
    const known = backend.members().filter(({ name }) => !isVisitor(name));
    const fleet = voters.length === 0 ? fleetReport(backend, known) : null;
    const isComplete = survey.isComplete || fleet !== null;
    const all = allElections(survey, known).filter(({ name }) => !isControls(name));
    const leads = leadsOf(all);
    const isVoter = (name: string): boolean => voters.some((voter) => voter.name === name);
    const machines = machinesOf(known, backend.voterNames());
    const standingOf = standingIn(lists.rows);
    const members = known.map(({ name, address, state, version = null, tags }) => ({
      name,
      address,
      state,
      version,
      machine: machines.get(name)!,
      isVoter: isVoter(name),
      leads: leads.get(name) ?? 0,
      cordon: cordonOf(name, tags, lists.rows),
      ...standingOf(name),
      tags: Object.fromEntries(Object.entries(tags).filter(([key]) => !isReservedTag(key))),
    }));
    const quorum = quorumStatus(voters, machines, reach);
    const context = {
      nowMs: this.#jobs.time().nowMs ?? backend.runtime.now().wallMs,
      leaseMs: backend.longestLeaseMs(),
      problems: lists.rows,
      unknownOn: fleet === null ? [...lists.silent].sort() : [],
      limit,
    };
    const report = await jobsReport(backend.settings.name, survey, context, this.#runErrors);
    for (const name of report.resting)
      all.push({
        name,
        leader: null,
        term: 0,
        candidates: 0,
        reason: 'no-candidate',
        exclusive: true,
      });
    const { schedules, failingItems, jobs, total, brokenJobs, leftoverSchedules, ...ofJobs } =
      report;
    const { elections: listed, groups } = summarise(all, limit);
    const elections = await this.#items.addTo(listed, all);
    // No list shows whether a per-partition job has recovered, so its warning stays until it
    // expires.
    const perPartition = new Set(all.filter(({ exclusive }) => !exclusive).map(({ name }) => name));
    const ofServices = servicesReport(survey, known, lists.rows, limit);
    const hasCompany = known.some(
      ({ name, state }) => state === 'alive' && name !== backend.settings.name,
    );
    const isWhole =
      links.length + ofMtu.length === 0 &&
      voters.every(({ state, canWrite }) => state === 'answers' && canWrite);
    const isDown = quorum === null || quorum.reachable < quorum.needed || survey.isBlocked;
    const own = await backend.inspect();
    const at = Math.floor(backend.runtime.now().wallMs);
    const clocks = new Map([...backend.voterClocks().readings, [backend.settings.name, at]]);
    const diskless = votersWithoutStateDir(
      voters.map(({ name }) => name),
      new Map(known.map((member) => [member.name, member])),
    );
    return {
      node: backend.settings.name,
      at: gathered.at,
      verdict: fleet?.verdict ?? (isDown ? 'down' : isWhole ? 'ok' : 'degraded'),
      ...(fleet !== null && { isMembersOnly: true }),
      summary:
        fleet?.summary ??
        [
          survey.isBlocked
            ? 'nobody can be elected, because too few voters can write to their state directories'
            : formatQuorum(
                quorum,
                voters.flatMap(({ name, state }) => (state === 'starting' ? name : [])),
              ),
          ...ofServices.remarks,
          ...ofJobs.remarks,
        ].join('; '),
      health: this.#jobs.health(own.health),
      members,
      voters,
      quorum,
      elections,
      groups,
      schedules,
      failingItems,
      brokenJobs,
      leftoverSchedules,
      sharedFailures: report.sharedFailures,
      jobsUnknownOn: context.unknownOn,
      jobs,
      totals: {
        elections: all.length,
        leaderless: all.filter(({ leader }) => leader === null).length,
        schedules: total,
      },
      isComplete,
      warnings: [
        ...(fleet?.conditions ?? []),
        // A broken link is the cause of a voter's silence, and perhaps of a lost quorum.
        ...conditionsOfLinks(survey, [...links, ...ofStandbys], candidates),
        ...conditionsOfMachines({
          isMembersOnly: fleet !== null,
          at,
          known,
          members,
          voters,
          quorum,
          isComplete,
          diskless,
          tooOld: lists.rows.flatMap(({ kind, node }) => (kind === 'too-old' ? node : [])),
          clocks,
          unreached: unreachedBy(backend.settings.name, links),
          replicasWait: own.voters.replicasWait,
        }),
        ...ofMtu,
        ...(survey.isComplete && lists.silent.length > 0 ? [ofSilent(lists.silent)] : []),
        ...conditionsOfStanding(lists.rows),
        ...ofServices.conditions,
        ...ofJobs.conditions,
        ...this.#warnings.current(
          ms(backend.runtime.elapsedUs()),
          hasCompany,
          (election, isRetried) =>
            report.judgeFailure(election, isRetried && !perPartition.has(election)),
        ),
      ].map((warning) => this.#withItems(warning)),
    };
  }

  /**
   * Replaces hashes by their items. The advice keeps the hashes, because its commands take the
   * names of elections.
   */
  #withItems(warning: CurrentWarning): CurrentWarning {
    return { ...warning, message: withItems(warning.message, (name) => this.#items.of(name)) };
  }
}

const ofSilent = (members: readonly string[]): CurrentWarning =>
  condition(
    'incomplete',
    `the lists of jobs of ${firstOf(members, 5)} have not fully arrived, so failing jobs may be missing here`,
    'ask again; if this stays, look at the network between those nodes, this one and the voters',
  );

function cordonOf(member: string, tags: Tags, rows: readonly Row[]): MemberStatus['cordon'] {
  const cordon = readCordon(tags);
  if (!cordon?.isOn) return null;
  const kept = rows.filter(({ kind, node }) => kind === 'kept' && node === member);
  return {
    reason: cordon.reason || null,
    since: cordon.sinceS * 1_000,
    ...(kept.length > 0 && { kept: kept.map(({ name }) => name).sort() }),
  };
}
