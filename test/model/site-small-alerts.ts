import { FIRING, query, seriesOf } from '../support/promtool.ts';
import { JOBS, type Job, SCRAPE_S, type SmallSite } from './site-small.ts';

const STANDSTILL_S = 300;
/** How late an alert may be: a job must fail three times, be scraped, and the rules must run. */
const DELAY_S = 120;
/** How long an alert may outlast the standstill of its job, which must also prove itself. */
const LINGER_S = 270;
/** More takeovers in half an hour than four deploys can make. */
const FLAPPING = { takeovers: 16, withinS: 1_800 };
const KEEPS_CHANGING = 'BellwetherLeaderKeepsChanging';
const NAMES = Object.keys(JOBS) as Job[];
/** One alert counts all failing jobs of a kind. It says nothing of a job that it does not count. */
const ALERTS_BY_JOB = `
  max by (kind, election) (max_over_time(bellwether_job_failing[2m]))
    * on (kind) group_left (alertname) ALERTS{alertstate="firing",kind!=""}
  or on (alertname, kind) ${FIRING}`;

type Labels = Record<string, string>;

function saysJobStands({ alertname, election }: Labels, job: Job): boolean {
  if (alertname === 'BellwetherNoLeader') return (election ?? job) === job;
  if (alertname === 'BellwetherItemsFailing') return JOBS[job] === 'item';
  return election === job && /JobOverdue|JobsFailing/.test(alertname!);
}

/**
 * Compares the alerts with the jobs' own record of their work.
 *
 * @param troubleFromS Until then, all that happened was planned, and no alert may fire.
 */
export function faultsOfAlerts(
  site: SmallSite,
  evaluationS: number,
  troubleFromS: number,
): string[] {
  const questions = Array.from({ length: site.nowS / evaluationS }, (_, i) => ({
    expr: ALERTS_BY_JOB,
    atS: i * evaluationS,
  }));
  const input = [...site.scrapes.values()].flatMap(seriesOf);
  const alerts = query(input, questions, { sampleS: SCRAPE_S, evaluationS }).flatMap((answer, i) =>
    answer.map(({ labels }) => ({ labels, atS: i * evaluationS })),
  );
  const secondsBefore = (endS: number, spanS: number) =>
    site.seconds.slice(Math.max(0, endS - spanS), endS);
  const takeoversOf = (job: Job, endS: number, spanS: number): number =>
    secondsBefore(endS, spanS).filter(({ takenOver }) => takenOver.includes(job)).length;
  /** When each fault was first seen. */
  const faults = new Map<string, number>();
  const note = (fault: string, atS: number) => faults.set(fault, faults.get(fault) ?? atS);

  for (let endS = STANDSTILL_S; endS < site.nowS; endS += SCRAPE_S) {
    const firedSince = (spanS: number): Labels[] =>
      alerts
        .filter(({ atS }) => atS > endS - spanS && atS <= endS + DELAY_S)
        .map(({ labels }) => labels);
    for (const job of NAMES) {
      const hasWorked = secondsBefore(endS, STANDSTILL_S).some(({ working }) => working.has(job));
      if (!hasWorked && !firedSince(STANDSTILL_S).some((alert) => saysJobStands(alert, job)))
        note(`${job} has stood still for five minutes without an alert`, endS);
    }
  }

  // An item has no series of its leader, and `rotation` is meant to move.
  for (const job of NAMES.filter((name) => JOBS[name] === 'worker' && name !== 'rotation')) {
    const endS = site.seconds.length;
    const takeovers = takeoversOf(job, endS, Math.min(FLAPPING.withinS, endS - troubleFromS));
    const isReported = alerts.some(
      ({ labels }) => labels['alertname'] === KEEPS_CHANGING && labels['election'] === job,
    );
    if (takeovers >= FLAPPING.takeovers && !isReported)
      note(`${job} has changed its leader ${takeovers} times without an alert`, endS);
  }

  const hasCause = (alert: Labels, atS: number): boolean => {
    const { alertname, election } = alert;
    // The limit for which the guide sets `evaluation_interval`: both looks have met a handover.
    const meetsHandover = (lookS: number) =>
      secondsBefore(lookS + SCRAPE_S, SCRAPE_S + 5).some(({ elected }) =>
        elected.includes(election!),
      );
    if (
      evaluationS === 60 &&
      /NoLeader|TwoLeaders/.test(alertname!) &&
      [atS - 60, atS].every(meetsHandover)
    )
      return true;
    if (atS < troubleFromS) return false;
    // These do not claim that work has stopped, so any trouble excuses them.
    if (alertname === KEEPS_CHANGING || alertname!.startsWith('BellwetherNode')) return true;
    return NAMES.some(
      (job) =>
        saysJobStands(alert, job) &&
        secondsBefore(atS + SCRAPE_S, LINGER_S).some(({ working }) => !working.has(job)),
    );
  };
  for (const { labels, atS } of alerts.filter((alert) => !hasCause(alert.labels, alert.atS)))
    note(`${labels['alertname']} is false for ${labels['election'] ?? 'the site'}`, atS);
  return [...faults].map(
    ([fault, atS]) => `at ${atS} s, with rules every ${evaluationS} s, ${fault}`,
  );
}
