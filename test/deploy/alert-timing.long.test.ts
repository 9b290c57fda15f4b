import { describe, expect, it } from 'vitest';
import { FIRING, type Series, hasPromtool, query } from '../support/promtool.ts';

/** The series of a cluster at one time. Those that are missing have no value. */
type Timeline = (atS: number) => Record<string, number>;

const leads = (instance = 'a', election = 'mail') =>
  `bellwether_is_leader{instance="${instance}",election="${election}"}`;
const UP = 'up{instance="a"}';
const READY = 'bellwether_ready{instance="a"}';
const ABANDONED = 'bellwether_job_abandoned{instance="a",election="mail"}';
const RUNNING = { [UP]: 1, [READY]: 1, [leads('a', 'other')]: 1 };
const HEALTHY = { ...RUNNING, [leads()]: 1 };
const LEADERLESS = { ...RUNNING, [leads()]: 0 };

/** For each timeline, the alerts that have fired until `endS`, as `NAME ELECTION`. */
function alertsOf(timelines: Timeline[], endS: number, sampleS = 15, evaluationS = 60): string[] {
  const input = timelines.flatMap((timeline, job): Series[] => {
    const scrapes = Array.from({ length: endS / sampleS + 1 }, (_, i) => timeline(i * sampleS));
    return Object.keys(Object.assign({}, ...scrapes)).map((series) => ({
      series: series.replace('{', `{job="${job}",`),
      values: scrapes.map((scrape) => scrape[series] ?? 'stale').join(' '),
    }));
  });
  const expr = `max_over_time(${FIRING}[1d]) unless on (instance) up`;
  const [fired] = query(input, [{ expr, atS: endS }], { sampleS, evaluationS });
  return timelines.map((_, job) =>
    fired!
      .filter(({ labels }) => labels['job'] === String(job))
      .map(
        ({ labels: { alertname, election = 'all' } }) =>
          `${alertname!.replace('Bellwether', '')} ${election}`,
      )
      .join(),
  );
}

/** The trouble, begun in each quarter of the third minute. */
const inEachPhase = (trouble: Timeline, before: Record<string, number> = HEALTHY): Timeline[] =>
  [120, 135, 150, 165].map((fromS) => (atS) => (atS < fromS ? before : trouble(atS - fromS)));

describe.skipIf(!hasPromtool()).each([
  [15, 15],
  [15, 60],
  [60, 60],
])('with a scrape every %i s and rules every %i s', (sampleS, evaluationS) => {
  const run = (timelines: Timeline[], endS: number) =>
    alertsOf(timelines, endS, sampleS, evaluationS);

  it('no rhythm of restarts hides a job without a leader', () => {
    const loops = [45, 60].flatMap((upS) =>
      [15, 45, 75].flatMap((downS) =>
        [
          [LEADERLESS, { [UP]: 0 }],
          [LEADERLESS, RUNNING],
          [LEADERLESS, { ...RUNNING, 'up{instance="b"}': 0 }],
          [{ ...RUNNING, [ABANDONED]: 1 }, { [UP]: 0 }],
        ]
          // A job that is gone at every look counts as removed.
          .filter(
            ([, down]) => down![UP] === 0 || upS >= (down === RUNNING ? evaluationS : sampleS),
          )
          .flatMap(([up, down]) => inEachPhase((atS) => (atS % (upS + downS) < upS ? up! : down!))),
      ),
    );
    expect(run(loops, 480)).toEqual(loops.map(() => expect.stringContaining('NoLeader')));
  });

  it('a lost quorum pages once, although one scrape at each end sees only the missing leader', () => {
    const down = { ...LEADERLESS, [READY]: 0, [leads('a', 'other')]: 0 };
    const outages = [120, 135, 150, 165, 180, 300].flatMap((forS) =>
      inEachPhase((atS) => {
        if (atS >= forS + 2 * sampleS) return HEALTHY;
        return atS < sampleS || atS >= forS + sampleS ? LEADERLESS : down;
      }),
    );
    expect(run(outages, 780)).toEqual(outages.map(() => 'NoLeader all'));
  });

  it('a job that is last seen between two leaders, or is briefly abandoned, pages nobody', () => {
    const timelines = [
      ...[HEALTHY, RUNNING].flatMap((before) =>
        inEachPhase((atS) => (atS < 45 ? LEADERLESS : RUNNING), before),
      ),
      ...inEachPhase((atS) => ({ ...RUNNING, ...(atS % 240 < 30 && { [ABANDONED]: 1 }) }), RUNNING),
    ];
    expect(run(timelines, 600)).toEqual(timelines.map(() => ''));
  });

  it('a quorum that comes and goes does not hide an overdue run', () => {
    const due = {
      'bellwether_schedule_next_due_timestamp_seconds{instance="a",election="mail"}': 0,
    };
    const periodS = Math.max(60, 2 * evaluationS);
    const timeline: Timeline = (atS) =>
      atS % periodS === 0 ? { [UP]: 0 } : { ...HEALTHY, ...due };
    expect(run([timeline], 600)).toEqual(['JobOverdue mail']);
  });
});

/** Three nodes take turns in order: `count` takeovers, 30 s apart, once in each period. */
const turns =
  (periodS: number, count = 1, more = {}): Timeline =>
  (atS) => {
    const turn =
      count * Math.floor(atS / periodS) + Math.min(count, Math.floor((atS % periodS) / 30));
    return {
      'bellwether_crashes_total{instance="a"}': 0,
      ...Object.fromEntries(
        ['a', 'b', 'c'].map((node, i) => [leads(node), Number(turn % 3 === i)]),
      ),
      ...more,
    };
  };
const maxTenure = (tenureS: number) => ({
  'bellwether_max_tenure_seconds{instance="a",election="mail"}': tenureS,
});

it.skipIf(!hasPromtool()).each([
  ['a takeover every 45 s', 12, true, turns(45)],
  ['a takeover every four minutes', 30, true, turns(240)],
  ['a rolling restart every eight minutes', 90, true, turns(480, 3)],
  ['four deploys', 30, false, turns(450, 3)],
  ['four deploys', 12, false, turns(180, 3)],
  ['a deploy every 20 minutes', 150, false, turns(1_200, 3)],
  ['the handovers of maxTenureMs', 90, false, turns(45, 1, maxTenure(45))],
  ['takeovers long before maxTenureMs', 12, true, turns(45, 1, maxTenure(3_600))],
])('%s, for %i minutes, is flapping: %s', (_, minutes, isFlapping, timeline) => {
  expect(alertsOf([timeline], minutes * 60)).toEqual([
    isFlapping ? 'LeaderKeepsChanging mail' : '',
  ]);
});
