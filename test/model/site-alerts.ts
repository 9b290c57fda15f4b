import { groupBy } from '../../src/common/group-by.ts';
import { FIRING, type Series, query } from '../support/promtool.ts';
import { ITEMS, WORKERS } from './site.ts';

export { RULES, hasPromtool } from '../support/promtool.ts';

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

/** The labels of each alert above `info` that the shipped rules raise at any time. */
function alertsOf({ scrapes }: Scene): Record<string, string>[] {
  const all = [...scrapes, ...Array(HELD).fill(scrapes.at(-1))];
  const inputs = [...new Set(scrapes.flatMap((one) => [...one.keys()]))].map((series) => {
    const stepS = series.includes('_timestamp_') ? STEP_S : 0;
    const values = all.map((one, i) => (one.has(series) ? one.get(series) + i * stepS : 'stale'));
    return { series, values: values.join(' ') };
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

function evaluate(input: readonly Series[], steps: number): Record<string, string>[] {
  const questions = [{ expr: `max_over_time(${FIRING}[1d])`, atS: (steps - 1) * STEP_S }];
  const [alerts] = query(input, questions, { sampleS: STEP_S, evaluationS: STEP_S });
  return alerts!.map(({ labels }) => labels);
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
