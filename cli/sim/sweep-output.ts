import type { RunSummary, SweepReport } from '../../sim/harness/summary.ts';
import type { Leader, Spread, SweepFigures } from '../../sim/harness/sweep-figures.ts';
import { qualified } from '../../sim/run/guarantees.ts';
import { counted, inWords } from '../../sim/run/numbers.ts';
import { firstOf } from '../../src/common/text/words.ts';
import { Exit, writeLine, writeNow } from '../common/output.ts';
import { SimExit, ruleOfThree } from './options.ts';

/** All that is printed of a sweep or a swarm. */
export interface Outcome {
  readonly report: SweepReport;
  readonly rows: readonly RunSummary[];
  /** Null for a swarm. */
  readonly answer: (SweepFigures & { readonly question: string }) | null;
  readonly exitCode: number;
  /** The required marks that no run has hit. */
  readonly unhit: readonly string[];
  readonly isTooLenient: boolean;
  /** How many runs were left when it was stopped. */
  readonly missing: number;
  /** The command that repeats a run. */
  readonly replayOf: (seed: number) => string;
}

export function printSweep(outcome: Outcome): void {
  const { report, rows, answer, replayOf } = outcome;
  const { closest } = report;
  const met = Object.entries(report.marks).map(([name, count]) => `${name} ${count}`);
  const late = rows.filter(({ marks }) => 'first-leader-late' in marks).map(({ seed }) => seed);
  const lines = [
    ...(answer === null ? [] : [answer.question, '']),
    `  runs        ${report.seeds}, together ${inWords(report.simulatedUs)} of simulated time`,
    ...(answer === null
      ? [
          `  leaders     ${report.acquisitions} elected, ${report.takeovers} of them after another one`,
        ]
      : figureLines(answer, report.seeds)),
    ...(late.length === 0
      ? []
      : [
          `  no leader   for longer than a cold start at the beginning of ${counted(late.length, 'run')}, such as seed ${late.reduce((a, b) => Math.min(a, b))}`,
        ]),
    ...(closest === null
      ? []
      : [
          `  close call  a leader's lease was over ${inWords(closest.slackUs)} before the next one began (seed ${closest.seed}: ${closest.from}, then ${closest.to})`,
        ]),
    `  network     ${counted(report.datagrams, 'packet')}`,
    ...(answer === null ? [`  happened    ${met.join(', ')}`] : []),
    ...Object.entries(report.excused).map(
      ([reason, count]) =>
        `  excused     ${counted(count, 'run')} that could not recover: ${reason}`,
    ),
    ...Object.entries(report.excusedChecks).map(
      ([check, count]) => `  excused     ${counted(count, 'run')} from ${check}`,
    ),
    `  report      ${report.reportHash}, the same whenever these runs are repeated`,
  ];
  const worst = worstOf(outcome);
  if (worst !== null) lines.push(`  worst run   seed ${worst.seed}: ${worst.command}`);
  for (const row of report.failures.slice(0, 5)) {
    const page = drawing(outcome, row.seed);
    lines.push(
      `seed ${row.seed}: ${row.verdict}${row.invariant === null ? '' : ` ${row.invariant}`}: ${row.words ?? ''}`,
      `  see it happen: ${replayOf(row.seed)}`,
      ...(page === null ? [] : [`  on a timeline: ${page}`]),
    );
  }
  if (report.failed > 5) lines.push(`and ${report.failed - 5} more`);
  writeNow(`${[...lines, verdictOf(outcome)].join('\n')}\n`);
}

function verdictOf({ report, unhit, isTooLenient, missing }: Outcome): string {
  const outside = report.outsideGuarantees;
  const fail = qualified('FAIL', outside);
  if (unhit.length > 0)
    return `${fail}: these faults never happened, so the runs prove too little: ${unhit.join(', ')}`;
  if (isTooLenient) return `${fail}: so many runs were excused that the others prove too little`;
  if (report.failed > 0) return fail;
  const stopped = `STOPPED with ${missing} runs to go`;
  if (outside === null) return `${missing > 0 ? stopped : 'PASS'}. ${ruleOfThree(report)}`;
  return `${qualified(missing > 0 ? stopped : 'PASS', outside)}. No failure in ${counted(report.seeds, 'run')}, but nothing rules out two leaders.`;
}

function figureLines({ failover, leaderless, leaders }: SweepFigures, runs: number): string[] {
  if (leaders.length === 0) return [];
  const spread = ({ runs: count, medianMs, worstMs, worstSeed }: Spread): string =>
    `in ${count} of ${runs} runs${medianMs === null ? '' : `: median ${inWords(1_000 * medianMs)}, worst ${inWords(1_000 * worstMs!)} (seed ${worstSeed})`}`;
  return [
    `  failover    ${spread(failover)}`,
    `  no leader   ${spread(leaderless)}`,
    `  led first   ${leadersText(leaders, 'firstIn')}`,
    `  led at all  ${leadersText(leaders, 'ledIn')}`,
  ];
}

const LEADERS_SHOWN = 9;

/** "rack-a: a1 in 12 runs, a2 in 8; rack-b: b1 in 0". */
function leadersText(leaders: readonly Leader[], key: 'firstIn' | 'ledIn'): string {
  const groups = [...new Set(leaders.map(({ group }) => group))].map((group) => {
    const own = leaders.filter((one) => one.group === group);
    if (own.length > LEADERS_SHOWN) own.sort((a, b) => b[key] - a[key]);
    const counts = own.map((one) => `${one.node} in ${one[key]}`);
    return `${group === null ? '' : `${group}: `}${firstOf(counts, LEADERS_SHOWN)}`;
  });
  return groups
    .join('; ')
    .replace(/ in ([0-9]+)/, (_, count) => ` in ${count} run${count === '1' ? '' : 's'}`);
}

/** The command that writes the report of a run. Null unless `sim run` can repeat it. */
function drawing({ replayOf }: Outcome, seed: number): string | null {
  const replay = replayOf(seed);
  if (!replay.startsWith('bellwether sim run ')) return null;
  return `${replay.replace(/ --story$/, '')} --html seed-${seed}.html`;
}

/** A run that has failed is worse than any that has passed. */
function worstOf(outcome: Outcome): { seed: number; command: string | null } | null {
  const { answer, report } = outcome;
  const seed = answer && (report.failures[0]?.seed ?? answer.worstSeed);
  return seed === null ? null : { seed, command: drawing(outcome, seed) };
}

export function printSweepJson(outcome: Outcome): void {
  const { report, answer, exitCode, replayOf } = outcome;
  for (const row of report.failures)
    writeLine({ event: 'failure', ...row, replay: replayOf(row.seed) });
  writeLine({
    event: 'verdict',
    schema: 1,
    verdict:
      exitCode === SimExit.pass ? 'pass' : exitCode === Exit.interrupted ? 'stopped' : 'fail',
    outsideGuarantees: report.outsideGuarantees,
    seeds: report.seeds,
    violations: report.failed,
    ...(answer && {
      failover: answer.failover,
      leaderless: answer.leaderless,
      leaders: answer.leaders,
      worst: worstOf(outcome),
    }),
    excused: report.excused,
    excusedChecks: report.excusedChecks,
    checks: report.checks,
    marks: report.marks,
    reportHash: report.reportHash,
    acquisitions: report.acquisitions,
    takeovers: report.takeovers,
    closest: report.closest,
    events: report.events,
    datagrams: report.datagrams,
    simulatedUs: report.simulatedUs,
  });
}
