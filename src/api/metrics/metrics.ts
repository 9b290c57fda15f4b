import type { ClusterNode } from '../cluster-node.ts';
import { BellwetherError } from '../../common/errors.ts';
import { EventLoopLateness } from '../../platform/process/event-loop-lateness.ts';
import { internalsOf } from '../internals.ts';
import { Mishaps } from './mishaps.ts';
import { ReleasedLeases } from './released-leases.ts';
import { type Metric, oncePerScrape, scrapedMetric } from './scraped-metric.ts';

const DROPPED = 'wire.dropped.';
const WARNINGS = 'warnings.';

/** A `Registry` of either content type, from either client. A service has the types of only one. */
interface MetricsRegistry {
  registerMetric(metric: object): void;
  removeSingleMetric(name: string): void;
}

/**
 * Adds the metrics of `node` to a registry of `@prometheus-io/client` or `prom-client`. They are
 * removed when the node closes. docs/reference/metrics.md explains each metric.
 *
 * @throws Error if the registry already has the metrics of another node. Give each node a registry
 * of its own.
 */
export function registerMetrics(node: ClusterNode, registry: MetricsRegistry): void {
  if (typeof node?.metrics !== 'function' || typeof registry?.registerMetric !== 'function') {
    const problem =
      'registerMetrics takes a node from createNode, and then a registry of prom-client or @prometheus-io/client';
    throw new BellwetherError('ERR_OPTIONS', problem, { problems: [problem] });
  }
  const names: string[] = [];
  const define =
    (type: 'gauge' | 'counter'): Define =>
    (metric) => {
      registry.registerMetric(scrapedMetric(type, metric));
      names.push(metric.name);
    };
  const [gauge, counter] = [define('gauge'), define('counter')];
  // There may be thousands of items and lock names, and a lock's leader is meant to keep changing.
  const { jobs, backend } = internalsOf(node);
  void backend.abandonedJobs(); // from now on, the node follows them
  const inspection = oncePerScrape(() => backend.inspect());
  const hasSeries = (name: string): boolean =>
    jobs.watch.has(name) || (!jobs.isItem(name) && !jobs.isLock(name));
  const elections = oncePerScrape((): ClusterNode['elections'] => {
    const all = new Map(node.elections.map((election) => [election.name, election]));
    const own = [...all.values()].filter(({ name }) => hasSeries(name));
    const ownNames = new Set([...own, ...node.distributions].map(({ name }) => name));
    // If the leader's agent has no series, a 0 here would say that nobody leads.
    const ofClients = jobs.jobRegistry.names
      .filter((name) => !ownNames.has(name) && !jobs.jobRegistry.isLedByLease(name))
      .map((name) => all.get(name) ?? { name, remainingMs: null });
    return [...own, ...ofClients];
  });

  gauge({
    name: 'bellwether_ready',
    aggregator: 'min',
    help: 'Whether this node takes part in the cluster (1) or not (0).',
    // The alerts take 0 for a missing quorum, so the wait for a first share must not count.
    read: async (set) => set({}, (await inspection()).health.ready ? 1 : 0),
  });
  gauge({
    name: 'bellwether_role_member',
    aggregator: 'min',
    help: 'Whether this node has the role member (1), and so is ready whomever it reaches.',
    read: (set) => set({}, backend.settings.role === 'member' ? 1 : 0),
  });
  gauge({
    name: 'bellwether_members',
    aggregator: 'max',
    help: 'Members that this node knows, itself included, by state.',
    labelNames: ['state'],
    read: (set) => {
      for (const state of ['alive', 'suspect', 'failed', 'left'])
        set({ state }, node.members.filter((member) => member.state === state).length);
    },
  });
  gauge({
    name: 'bellwether_voters',
    aggregator: 'max',
    help: 'Voters of the cluster.',
    read: async (set) => set({}, (await inspection()).health.votes?.total ?? 0),
  });
  gauge({
    name: 'bellwether_voters_reachable',
    aggregator: 'min',
    help: 'Voters that this node reaches. Without a majority of them it cannot lead.',
    read: async (set) => set({}, (await inspection()).health.votes?.reachable ?? 0),
  });
  gauge({
    name: 'bellwether_is_leader',
    aggregator: 'sum',
    help: 'Whether this node leads the election (1) or is a candidate for it (0).',
    labelNames: ['election', 'node'],
    read: (set) => {
      for (const { name, remainingMs } of elections())
        set({ election: name, node: node.name }, remainingMs === null ? 0 : 1);
    },
  });
  gauge({
    name: 'bellwether_lease_remaining_seconds',
    aggregator: 'max',
    help: 'What is left of the lease with which this node leads the election.',
    labelNames: ['election'],
    read: (set) => {
      for (const { name, remainingMs } of elections())
        if (remainingMs !== null) set({ election: name }, remainingMs / 1_000);
    },
  });
  gauge({
    name: 'bellwether_max_tenure_seconds',
    aggregator: 'min',
    help: 'After how long this node hands the election over, if its worker has maxTenureMs.',
    labelNames: ['election'],
    read: (set) => {
      for (const [election, tenureMs] of jobs.maxTenuresMs) set({ election }, tenureMs / 1_000);
    },
  });
  const released = new ReleasedLeases(node);
  gauge({
    name: 'bellwether_lease_released',
    aggregator: 'max',
    help: 'Is 1 for five minutes after the application has released a lease without a job, such as a slot.',
    labelNames: ['election'],
    read: (set) => {
      for (const election of released.scrape(elections())) set({ election }, 1);
    },
  });
  const takeovers = new Map<string, number>();
  node.on('elected', ({ election, takeover: { leaderlessMs } }) => {
    if (leaderlessMs !== null) takeovers.set(election, leaderlessMs / 1_000);
  });
  node.on('lost', ({ election }) => takeovers.delete(election));
  gauge({
    name: 'bellwether_takeover_seconds',
    aggregator: 'max',
    help: 'For how long nobody led the election before this node, which leads it now, took over.',
    labelNames: ['election'],
    read: (set) => {
      for (const { name, remainingMs } of elections())
        if (remainingMs !== null && takeovers.has(name))
          set({ election: name }, takeovers.get(name)!);
    },
  });
  const mishaps = new Mishaps(node, (name) => hasSeries(name) || jobs.jobRegistry.has(name));
  counter({
    name: 'bellwether_unplanned_losses_total',
    aggregator: 'sum',
    help: 'How often this node has stopped leading the election because something went wrong.',
    labelNames: ['election'],
    read: (set) => {
      for (const { name } of elections()) set({ election: name }, mishaps.losses.get(name) ?? 0);
    },
  });
  counter({
    name: 'bellwether_crashes_total',
    aggregator: 'max',
    help: 'Crashes of members and their jobs that this node has seen.',
    read: async (set) => set({}, mishaps.crashesIn((await inspection()).metrics)),
  });
  counter({
    name: 'bellwether_datagrams_dropped_total',
    aggregator: 'sum',
    help: 'Datagrams that this node received and did not accept, by reason.',
    labelNames: ['reason'],
    read: async (set) => {
      for (const [name, count] of Object.entries((await inspection()).metrics))
        if (name.startsWith(DROPPED))
          set({ reason: name.slice(DROPPED.length).split('.')[0]! }, count);
    },
  });
  counter({
    name: 'bellwether_warnings_total',
    aggregator: 'sum',
    help: 'Warnings of this node, by code.',
    labelNames: ['code'],
    read: async (set) => {
      for (const [name, count] of Object.entries((await inspection()).metrics))
        if (name.startsWith(WARNINGS)) set({ code: name.slice(WARNINGS.length) }, count);
    },
  });
  registerJobMetrics(node, gauge, counter);
  const lateness = new EventLoopLateness();
  gauge({
    name: 'bellwether_event_loop_lateness_seconds',
    aggregator: 'max',
    help: 'The longest delay of the event loop of this process in the last one to two minutes.',
    read: (set) => set({}, lateness.worstMs() / 1_000),
  });

  node.on('closed', () => {
    lateness.stop();
    for (const name of names) registry.removeSingleMetric(name);
  });
}

type Define = (metric: Metric) => void;

/** Adds the metrics of a node's schedules and distributions. */
function registerJobMetrics(node: ClusterNode, gauge: Define, counter: Define): void {
  const { jobs, placement } = internalsOf(node);
  const { watch, jobRegistry } = jobs;
  /**
   * The schedules, including those of an agent's clients. If several share a name, the leader's
   * comes last, so that its values count.
   */
  const schedules = oncePerScrape(() =>
    [...watch.schedules]
      .sort(([a], [b]) => Number(a.isLeader) - Number(b.isLeader))
      .map(([{ name, status }, { isOverdue, differs }]) => {
        const { paused, next, lastSuccess, outcomes } = status;
        return { name, isOverdue, differs, paused, next, lastSuccess, outcomes };
      }),
  );
  const flag = (
    name: string,
    help: string,
    holds: (one: ReturnType<typeof schedules>[number]) => boolean,
  ): void =>
    gauge({
      name,
      aggregator: 'max',
      help,
      labelNames: ['election'],
      read: (set) => {
        const all = schedules();
        for (const { name: election } of all) set({ election }, 0);
        for (const { name: election } of all.filter(holds)) set({ election }, 1);
      },
    });
  flag(
    'bellwether_schedule_overdue',
    'Whether a run is still going when the next is due, or a due time has passed without a run.',
    ({ isOverdue }) => isOverdue,
  );
  flag(
    'bellwether_schedule_paused',
    'Whether this node leads the schedule, and it is paused.',
    ({ paused }) => paused !== null,
  );
  flag(
    'bellwether_schedule_differs',
    'Whether this node gives the schedule another expression or zone than its leader does.',
    ({ differs }) => differs,
  );
  const timestamp = (
    name: string,
    aggregator: Metric['aggregator'],
    help: string,
    field: 'next' | 'lastSuccess',
  ): void =>
    gauge({
      name,
      aggregator,
      help,
      labelNames: ['election'],
      read: (set) => {
        for (const { name: election, [field]: time } of schedules())
          if (time !== null) set({ election }, time.getTime() / 1_000);
      },
    });
  // Only the leader's process knows of a run that hangs, and its due time is the earliest.
  timestamp(
    'bellwether_schedule_next_due_timestamp_seconds',
    'min',
    'The first due time of the schedule for which no run has begun.',
    'next',
  );
  timestamp(
    'bellwether_schedule_last_success_timestamp_seconds',
    'max',
    'When the job of the schedule last returned, as far as this node knows.',
    'lastSuccess',
  );
  counter({
    name: 'bellwether_schedule_runs_total',
    aggregator: 'sum',
    help: 'Outcomes of runs that this node has reported.',
    labelNames: ['election', 'outcome'],
    read: (set) => {
      for (const { name: election, outcomes } of schedules())
        for (const [outcome, count] of Object.entries(outcomes)) set({ election, outcome }, count);
    },
  });
  gauge({
    name: 'bellwether_job_failing',
    aggregator: 'max',
    help: 'Is 1 for each worker that keeps failing, and each schedule with no success since a failed run.',
    labelNames: ['election', 'kind'],
    read: (set) => {
      const throwing = placement.failing.reported.filter(({ distribution }) => distribution === '');
      const schedulesFailing = [...watch.schedules.keys()].filter(({ isFailing }) => isFailing);
      const names = [...throwing, ...schedulesFailing].map(({ name }) => name);
      for (const election of [...names, ...jobRegistry.ledByIdle])
        set({ election, kind: watch.has(election) ? 'schedule' : 'worker' }, 1);
    },
  });
  gauge({
    name: 'bellwether_standing_back',
    aggregator: 'max',
    help: 'Is 1 for each job that this node gets only if no other can take it, because it is sick.',
    labelNames: ['election', 'cause'],
    read: (set) => {
      for (const election of jobRegistry.names) {
        const back = placement.standBack.of(election);
        if (back !== null) set({ election, cause: back.cause }, 1);
      }
    },
  });
  gauge({
    name: 'bellwether_job_abandoned',
    aggregator: 'max',
    help: 'Is 1 for each job whose last candidate has crashed, or keeps crashing.',
    labelNames: ['election'],
    read: async (set) => {
      for (const election of await internalsOf(node).backend.abandonedJobs()) set({ election }, 1);
    },
  });
  gauge({
    name: 'bellwether_distribution_items',
    aggregator: 'sum',
    help: 'Items of the distribution that this node holds.',
    labelNames: ['distribution'],
    read: (set) => {
      for (const { name, held } of node.distributions) set({ distribution: name }, held);
    },
  });
  gauge({
    name: 'bellwether_distribution_failing_items',
    aggregator: 'max',
    help: 'Items of the distribution that keep failing on this node and work on no other, or that no healthy node takes.',
    labelNames: ['distribution'],
    read: (set) => {
      for (const { name, failing } of node.distributions) set({ distribution: name }, failing);
      for (const { kind, name, count } of watch.problems)
        if (kind === 'unserved') set({ distribution: name }, count);
    },
  });
}
