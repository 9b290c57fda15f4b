import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { groupBy } from '../../src/common/group-by.ts';
import { read } from '../support/manual.ts';
import { project } from '../support/peers.ts';
import { ROOT } from '../support/source.ts';
import { ITEMS, WORKERS } from './site.ts';

export const RULES = 'deploy/prometheus/bellwether.rules.yml';
/** The metrics that the rules read. */
export const METRICS = [...new Set(read(RULES).match(/\bbellwether_\w+/g))];
const ELECTION = /election="(.*?)"/;
const STEP_S = 60;
/** The last scrape of a scene is repeated this often, which outlasts the wait of an alert. */
const HELD = 6;

/** What Prometheus has seen of one step, and what was true afterwards. */
export interface Scene {
  readonly after: string;
  readonly scrapes: readonly ReadonlyMap<string, number>[];
  readonly notWorking: readonly string[];
  readonly isAllUp: boolean;
}

export const hasPromtool = () => spawnSync('promtool', ['--version']).error === undefined;

interface Input {
  readonly series: string;
  readonly values: string;
}

/** The labels of each alert above `info` that the shipped rules raise at any time. */
function alertsOf({ scrapes }: Scene): Record<string, string>[] {
  const all = [...scrapes, ...Array(HELD).fill(scrapes.at(-1))];
  const inputs = [...new Set(scrapes.flatMap((one) => [...one.keys()]))].map((series) => {
    const stepS = series.includes('_timestamp_') ? STEP_S : 0;
    const values = all.map((one, i) => (one.has(series) ? one.get(series) + i * stepS : 'stale'));
    return { series: series.replace('{', '{job="bellwether",'), values: values.join(' ') };
  });
  // Elections with equal series get equal alerts, and promtool is slow. So it sees one of each sort.
  const elections = groupBy(inputs, ({ series }) => ELECTION.exec(series)?.[1]);
  const sorts = groupBy([...elections.keys()], (name) =>
    elections
      .get(name)!
      .map(({ series, values }) => series.replace(ELECTION, '') + values)
      .join(),
  );
  const equals = new Map([...sorts.values()].map((names) => [names[0], names]));
  const shown = [...equals.keys()].flatMap((name) => elections.get(name)!);
  return evaluate(shown, all.length).flatMap((alert) =>
    'election' in alert
      ? equals.get(alert['election'])!.map((election) => ({ ...alert, election: election! }))
      : [alert],
  );
}

function evaluate(input_series: readonly Input[], steps: number): Record<string, string>[] {
  // A test that expects no samples makes promtool list them.
  const expr = 'max_over_time(ALERTS{alertstate="firing",severity!="info"}[1d])';
  const [interval, eval_time] = [`${STEP_S}s`, `${(steps - 1) * STEP_S}s`];
  const tests = [{ interval, input_series, promql_expr_test: [{ expr, eval_time }] }];
  const file = { rule_files: [join(ROOT, RULES)], evaluation_interval: interval, tests };
  const cwd = project({ 'test.yml': JSON.stringify(file) });
  const { status, output } = spawnSync('promtool', ['test', 'rules', 'test.yml'], { cwd });
  const found = output.join('').match(/\{alertname=.*?\}/g) ?? [];
  if (status !== 0 && found.length === 0) throw new Error(output.join(''));
  return found.map((labels) =>
    Object.fromEntries([...labels.matchAll(/(\w+)="(.*?)"/g)].map((pair) => pair.slice(1))),
  );
}

/** Each job that does not work must have an alert, and each alert must have a cause. */
export function faultsOfAlerts(scene: Scene): string[] {
  const { after, scrapes, notWorking, isAllUp } = scene;
  const alerts = alertsOf(scene);
  const gauges = [...scrapes.at(-1)!.keys()].filter((one) =>
    one.startsWith('bellwether_job_failing'),
  );
  const covers = ({ alertname, election, kind }: Record<string, string>, job: string) => {
    if (ITEMS.includes(job)) return alertname === 'BellwetherItemsFailing';
    if (alertname === 'BellwetherNoLeader') return election === job;
    return (
      kind === (WORKERS.includes(job) ? 'worker' : 'schedule') &&
      gauges.some((one) => one.includes(job))
    );
  };
  const silent = notWorking.filter((job) => !alerts.some((alert) => covers(alert, job)));
  const baseless = alerts.filter((alert) =>
    alert['alertname'] === 'BellwetherNodeDown'
      ? isAllUp
      : !notWorking.some((job) => covers(alert, job)),
  );
  return [
    ...silent
      .slice(0, 1)
      .map((job) => `after ${after}, no alert covers ${silent.length}, such as ${job}`),
    ...baseless
      .slice(0, 1)
      .map(
        ({ alertname }) =>
          `after ${after}, ${baseless.length} alerts are false, such as ${alertname}`,
      ),
  ];
}
