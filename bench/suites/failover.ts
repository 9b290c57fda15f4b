import { parseArgs } from 'node:util';
import { ELECTION_SYSTEMS, settingsOf, versionsOf } from '../adapters/index.ts';
import { GIVE_UP_MS } from '../adapters/postgres.ts';
import { LEASE_MS } from '../adapters/system.ts';
import { chosen, countOf } from '../support/arguments.ts';
import { report } from '../support/results.ts';
import { summary } from '../support/statistics.ts';
import type { Cell, Row, Table } from '../support/table.ts';
import { Contest, type Fault, type Layout, type Outcome, WATCH_MS } from './failover/contest.ts';

/**
 * Failover beside etcd, ZooKeeper, locks in PostgreSQL and Redis, node-discover and keepalived.
 * Needs root.
 *
 * `[--systems bellwether,etcd] [--faults kill,cut,store-cut,term,pause] [--layouts apart,shared]
 * [--rounds 15] [--verbose]`
 */
const { values } = parseArgs({
  options: {
    systems: { type: 'string' },
    faults: { type: 'string' },
    layouts: { type: 'string' },
    rounds: { type: 'string', default: '15' },
    verbose: { type: 'boolean', default: false },
  },
});
const FAULT_LABELS: Readonly<Record<Fault, string>> = {
  kill: 'Failover after `kill -9`',
  cut: 'Failover after a cut',
  'store-cut': "Failover if the cut takes the store's leader too",
  term: 'Failover after SIGTERM',
  pause: 'Failover after SIGSTOP',
};
const systems = chosen('--systems', values.systems, ELECTION_SYSTEMS);
const faults = chosen<Fault>('--faults', values.faults, {
  kill: 'kill',
  cut: 'cut',
  'store-cut': 'store-cut',
  term: 'term',
  pause: 'pause',
});
const layouts = chosen<Layout>('--layouts', values.layouts, { apart: 'apart', shared: 'shared' });
const rounds = countOf('--rounds', values.rounds);
const versions = versionsOf(systems);

/** A pause is the same in both layouts, and a cut takes a server only in the shared one. */
const faultsIn = (layout: Layout): readonly Fault[] =>
  faults.filter((fault) => fault !== (layout === 'apart' ? 'store-cut' : 'pause'));

interface Measured {
  readonly contest: Contest;
  readonly outcomes: readonly (Outcome & { readonly fault: Fault })[];
}

async function measure(contest: Contest): Promise<Measured> {
  const outcomes = [];
  for (let round = 0; round < rounds; round += 1)
    for (const fault of faultsIn(contest.layout)) {
      // Random within each round's slice, so that few rounds still cover all phases.
      const delayMs = ((round + Math.random()) / rounds) * LEASE_MS;
      const outcome = await contest.measure(fault, delayMs);
      if (values.verbose) console.log(contest.system.title, contest.layout, fault, outcome);
      outcomes.push({ ...outcome, fault });
    }
  return { contest, outcomes };
}

function rowsOf(columns: readonly Measured[], fault: Fault): Row[] {
  const row = (label: string, cellOf: (outcomes: readonly Outcome[]) => Cell): Row => ({
    label,
    cells: columns.map(({ outcomes }) => cellOf(outcomes.filter((it) => it.fault === fault))),
    better: 'lower',
  });
  const times = (field: keyof Outcome) => (outcomes: readonly Outcome[]) => {
    const samples = outcomes.flatMap((outcome) => outcome[field] ?? []);
    return samples.includes(Infinity) ? `over ${GIVE_UP_MS / 1_000} s` : summary(samples, 'ms');
  };
  const rows: Row[] = [{ ...row(FAULT_LABELS[fault], times('failoverMs')), chart: true }];
  if (fault === 'cut')
    rows.push(
      row(`Cuts with two leaders at once, of ${rounds}`, (outcomes) => ({
        value: outcomes.filter(({ overlapMs }) => overlapMs! > 0).length,
      })),
      row(`Longest time with two leaders, watched for ${WATCH_MS / 1_000} s`, (outcomes) => ({
        value: Math.max(...outcomes.map(({ overlapMs }) => overlapMs!)),
        unit: 'ms',
      })),
    );
  if (fault === 'pause') rows.push(row('From SIGCONT until only one leads', times('resolvedMs')));
  return rows;
}

const INTRODUCTIONS: Readonly<Record<Layout, Pick<Table, 'title' | 'method'>>> = {
  apart: {
    title: 'Failover',
    method:
      'Three candidates want one lease of 2 s. Each candidate, server and voter has a host of ' +
      `its own. The leader gets each fault ${rounds} times, at a random phase of its renewals. ` +
      'Failover is the time from the fault until another candidate says that it leads. A cut ' +
      "takes the leader's host off the switch, without a loss of carrier. On SIGTERM, a " +
      `candidate releases its lease and ends.\n\n${settingsOf(systems)}`,
  },
  shared: {
    title: 'Failover on three machines',
    method:
      'The same with three hosts in all. Each Bellwether candidate is also a voter, so every ' +
      'fault costs a voter too. Each client of etcd or ZooKeeper uses the server on its host. A ' +
      'kill or SIGTERM hits only the client; a cut also hits that server. Before each cut, ' +
      "the lease is handed on until its holder is on the host of one of the store's followers or, " +
      "for the row that says so, of its leader. Bellwether's voters have no leader, so its two " +
      'rows measure the same fault.',
  },
};

const contests = layouts.flatMap((layout) =>
  systems
    .filter(({ serverCount }) => layout === 'apart' || serverCount === 3)
    .map((system) => new Contest(system, layout)),
);
await Promise.all(contests.map((contest) => contest.start()));
const measured = await Promise.all(contests.map(measure));
const tables = layouts.map((layout): Table => {
  const columns = measured.filter(({ contest }) => contest.layout === layout);
  return {
    ...INTRODUCTIONS[layout],
    columns: columns.map(({ contest }) => contest.system.title),
    rows: faultsIn(layout).flatMap((fault) => rowsOf(columns, fault)),
  };
});
report(tables, { versions });
process.exit();
