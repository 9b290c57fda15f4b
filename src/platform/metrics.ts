import { Counter, Gauge, type Registry } from 'prom-client';
import type { ClusterNode } from '../cluster-node.ts';
import { BellwetherError } from '../common/errors.ts';
import { EventLoopLateness } from './process/event-loop-lateness.ts';
import { internalsOf } from '../internals.ts';

const DROPPED = 'wire.dropped.';
const WARNINGS = 'warnings.';

/**
 * A registry of either content type. `Registry` alone would exclude OpenMetrics, and has no type
 * parameter before prom-client 15.
 */
type MetricsRegistry = Pick<Registry, 'registerMetric' | 'removeSingleMetric'>;

/**
 * Adds the metrics of `node` to a registry of prom-client. They are removed when the node closes.
 * docs/reference/metrics.md explains each metric.
 *
 * @throws Error if the registry already has the metrics of another node. Give each node a registry
 * of its own.
 */
export function registerMetrics(node: ClusterNode, registry: Registry | MetricsRegistry): void {
  if (typeof node?.metrics !== 'function' || typeof registry?.registerMetric !== 'function') {
    const problem =
      'registerMetrics takes a node from createNode, and then a registry of prom-client';
    throw new BellwetherError('ERR_OPTIONS', problem, { problems: [problem] });
  }
  const names: string[] = [];
  const named: Naming = (name, aggregator, help) => {
    names.push(name);
    return { name, help, aggregator, registers: [registry as Registry] };
  };
  // There may be thousands of items and lock names, and a lock's leader is meant to keep changing.
  const { jobs } = internalsOf(node);
  const hasSeries = (name: string): boolean =>
    jobs.watch.has(name) || (!jobs.isItem(name) && !jobs.isLock(name));
  const elections = (): ClusterNode['elections'] =>
    node.elections.filter(({ name }) => hasSeries(name));

  new Gauge({
    ...named(
      'bellwether_ready',
      'min',
      'Whether this node takes part in the cluster (1) or not (0).',
    ),
    collect() {
      this.set(node.health().ready ? 1 : 0);
    },
  });
  new Gauge({
    ...named(
      'bellwether_members',
      'max',
      'Members that this node knows, itself included, by state.',
    ),
    labelNames: ['state'],
    collect() {
      for (const state of ['alive', 'suspect', 'failed', 'left'])
        this.set({ state }, node.members.filter((member) => member.state === state).length);
    },
  });
  new Gauge({
    ...named('bellwether_voters', 'max', 'Voters of the cluster.'),
    collect() {
      this.set(node.health().votes?.total ?? 0);
    },
  });
  new Gauge({
    ...named(
      'bellwether_voters_reachable',
      'min',
      'Voters that this node reaches. Without a majority of them it cannot lead.',
    ),
    collect() {
      this.set(node.health().votes?.reachable ?? 0);
    },
  });
  new Gauge({
    ...named(
      'bellwether_is_leader',
      'sum',
      'Whether this node leads the election (1) or is a candidate for it (0).',
    ),
    labelNames: ['election', 'node'],
    collect() {
      this.reset();
      for (const { name, remainingMs } of elections())
        this.set({ election: name, node: node.name }, remainingMs === null ? 0 : 1);
    },
  });
  new Gauge({
    ...named(
      'bellwether_lease_remaining_seconds',
      'max',
      'What is left of the lease with which this node leads the election.',
    ),
    labelNames: ['election'],
    collect() {
      this.reset();
      for (const { name, remainingMs } of elections())
        if (remainingMs !== null) this.set({ election: name }, remainingMs / 1_000);
    },
  });
  const takeovers = new Map<string, number>();
  node.on('elected', ({ election, takeover: { leaderlessMs } }) => {
    if (leaderlessMs !== null) takeovers.set(election, leaderlessMs / 1_000);
  });
  node.on('lost', ({ election }) => takeovers.delete(election));
  new Gauge({
    ...named(
      'bellwether_takeover_seconds',
      'max',
      'For how long nobody led the election before this node, which leads it now, took over.',
    ),
    labelNames: ['election'],
    collect() {
      this.reset();
      for (const { name, remainingMs } of elections())
        if (remainingMs !== null && takeovers.has(name))
          this.set({ election: name }, takeovers.get(name)!);
    },
  });
  new Counter({
    ...named(
      'bellwether_datagrams_dropped_total',
      'sum',
      'Datagrams that this node received and did not accept, by reason.',
    ),
    labelNames: ['reason'],
    collect() {
      this.reset();
      for (const [name, count] of Object.entries(node.metrics()))
        if (name.startsWith(DROPPED))
          this.inc({ reason: name.slice(DROPPED.length).split('.')[0]! }, count);
    },
  });
  new Counter({
    ...named('bellwether_warnings_total', 'sum', 'Warnings of this node, by code.'),
    labelNames: ['code'],
    collect() {
      this.reset();
      for (const [name, count] of Object.entries(node.metrics()))
        if (name.startsWith(WARNINGS)) this.inc({ code: name.slice(WARNINGS.length) }, count);
    },
  });
  registerJobMetrics(node, named);
  const lateness = new EventLoopLateness();
  new Gauge({
    ...named(
      'bellwether_event_loop_lateness_seconds',
      'max',
      'The longest delay of the event loop of this process in the last one to two minutes.',
    ),
    collect() {
      this.set(lateness.worstMs() / 1_000);
    },
  });

  node.on('closed', () => {
    lateness.stop();
    for (const name of names) registry.removeSingleMetric(name);
  });
}

/**
 * How prom-client's `AggregatorRegistry` merges the series of several workers. Its default, `sum`,
 * is right only for what each process has a share of, so every metric must choose.
 */
type Aggregator = 'sum' | 'min' | 'max';

/** Gives a metric its name, its aggregator, its help text and its registry. */
type Naming = (
  name: string,
  aggregator: Aggregator,
  help: string,
) => { name: string; help: string; aggregator: Aggregator; registers: Registry[] };

/** Adds the metrics of a node's schedules and distributions. */
function registerJobMetrics(node: ClusterNode, named: Naming): void {
  const { watch } = internalsOf(node).jobs;
  /** Also those of an agent's clients. Of several with one name, the leader's comes last, and counts. */
  const schedules = () =>
    [...watch.schedules]
      .sort(([a], [b]) => Number(a.isLeader) - Number(b.isLeader))
      .map(([{ name, status }, findings]) => ({ ...status, ...findings, name }));
  const flag = (
    name: string,
    help: string,
    holds: (one: ReturnType<typeof schedules>[number]) => boolean,
  ): Gauge =>
    new Gauge({
      ...named(name, 'max', help),
      labelNames: ['election'],
      collect() {
        this.reset();
        const all = schedules();
        for (const { name: election } of all) this.set({ election }, 0);
        for (const { name: election } of all.filter(holds)) this.set({ election }, 1);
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
    aggregator: Aggregator,
    help: string,
    field: 'next' | 'lastSuccess',
  ): Gauge =>
    new Gauge({
      ...named(name, aggregator, help),
      labelNames: ['election'],
      collect() {
        this.reset();
        for (const { name: election, [field]: time } of schedules())
          if (time !== null) this.set({ election }, time.getTime() / 1_000);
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
  new Counter({
    ...named(
      'bellwether_schedule_runs_total',
      'sum',
      'Outcomes of runs that this node has reported.',
    ),
    labelNames: ['election', 'outcome'],
    collect() {
      this.reset();
      for (const { name: election, outcomes } of schedules())
        for (const [outcome, count] of Object.entries(outcomes))
          this.inc({ election, outcome }, count);
    },
  });
  new Gauge({
    ...named(
      'bellwether_distribution_items',
      'sum',
      'Items of the distribution that this node holds.',
    ),
    labelNames: ['distribution'],
    collect() {
      this.reset();
      for (const { name, held } of node.distributions) this.set({ distribution: name }, held);
    },
  });
  new Gauge({
    ...named(
      'bellwether_distribution_failing_items',
      'max',
      'Items of the distribution that keep failing on this node, or that no healthy node takes.',
    ),
    labelNames: ['distribution'],
    collect() {
      this.reset();
      for (const { name } of node.distributions) this.set({ distribution: name }, 0);
      for (const { kind, name, count } of watch.problems)
        if (kind === 'failing' || kind === 'unserved') this.set({ distribution: name }, count);
    },
  });
}
