import { Counter, Gauge, type Registry } from 'prom-client';
import type { ClusterNode } from '../cluster-node.ts';
import { EventLoopLateness } from './process/event-loop-lateness.ts';

const DROPPED = 'wire.dropped.';
const WARNINGS = 'warnings.';

/**
 * Adds the metrics of `node` to a registry of prom-client. They are removed when the node closes.
 * docs/monitoring.md explains each metric.
 *
 * @throws Error if the registry already has the metrics of another node. Give each node a registry
 * of its own.
 */
export function registerMetrics(node: ClusterNode, registry: Registry): void {
  const names: string[] = [];
  const named = (name: string, help: string) => {
    names.push(name);
    return { name, help, registers: [registry] };
  };

  new Gauge({
    ...named('bellwether_ready', 'Whether this node takes part in the cluster (1) or not (0).'),
    collect() {
      this.set(node.health().ready ? 1 : 0);
    },
  });
  new Gauge({
    ...named('bellwether_members', 'Members that this node knows, itself included, by state.'),
    labelNames: ['state'],
    collect() {
      for (const state of ['alive', 'suspect', 'failed', 'left'])
        this.set({ state }, node.members.filter((member) => member.state === state).length);
    },
  });
  new Gauge({
    ...named('bellwether_voters', 'Voters of the cluster.'),
    collect() {
      this.set(node.health().votes?.total ?? 0);
    },
  });
  new Gauge({
    ...named(
      'bellwether_voters_reachable',
      'Voters that this node reaches. Without a majority of them it cannot lead.',
    ),
    collect() {
      this.set(node.health().votes?.reachable ?? 0);
    },
  });
  new Gauge({
    ...named(
      'bellwether_is_leader',
      'Whether this node leads the election (1) or is a candidate for it (0).',
    ),
    labelNames: ['election', 'node'],
    collect() {
      this.reset();
      for (const { name, remainingMs } of node.elections)
        this.set({ election: name, node: node.name }, remainingMs === null ? 0 : 1);
    },
  });
  new Gauge({
    ...named(
      'bellwether_lease_remaining_seconds',
      'What is left of the lease with which this node leads the election.',
    ),
    labelNames: ['election'],
    collect() {
      this.reset();
      for (const { name, remainingMs } of node.elections)
        if (remainingMs !== null) this.set({ election: name }, remainingMs / 1_000);
    },
  });
  const takeovers = new Map<string, number>();
  node.on('elected', ({ election, takeover: { leaderlessMs } }) => {
    if (leaderlessMs === null) takeovers.delete(election);
    else takeovers.set(election, leaderlessMs / 1_000);
  });
  new Gauge({
    ...named(
      'bellwether_takeover_seconds',
      'For how long nobody led the election before this node, which leads it now, took over.',
    ),
    labelNames: ['election'],
    collect() {
      this.reset();
      for (const { name, remainingMs } of node.elections)
        if (remainingMs !== null && takeovers.has(name))
          this.set({ election: name }, takeovers.get(name)!);
    },
  });
  new Counter({
    ...named(
      'bellwether_datagrams_dropped_total',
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
    ...named('bellwether_warnings_total', 'Warnings of this node, by code.'),
    labelNames: ['code'],
    collect() {
      this.reset();
      for (const [name, count] of Object.entries(node.metrics()))
        if (name.startsWith(WARNINGS)) this.inc({ code: name.slice(WARNINGS.length) }, count);
    },
  });
  const lateness = new EventLoopLateness();
  new Gauge({
    ...named(
      'bellwether_event_loop_lateness_seconds',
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
