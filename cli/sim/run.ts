import { Command, Option } from 'commander';
import { reportedAnswerOf } from '../../sim/run/answer.ts';
import { underSeed } from '../../sim/plan/reseed.ts';
import { extentOf, storyOf } from '../../sim/run/closing.ts';
import { outsideText, qualified } from '../../sim/run/guarantees.ts';
import { hitText } from '../../sim/run/hits.ts';
import { measure } from '../../sim/run/measures.ts';
import { readScenario } from '../../sim/harness/files.ts';
import { openWorker } from '../../sim/harness/pool.ts';
import { recordRun } from '../../sim/timeline/recorded-run.ts';
import type { Subject } from '../../sim/timeline/report.ts';
import { tellAnswer, warningsOf } from '../../sim/run/report.ts';
import { type Plan, type RunResult, planOf, runPlan, tellRun } from '../../sim/index.ts';
import { quoted } from '../../src/common/text/shell.ts';
import { PRESETS } from '../../src/node/options/presets.ts';
import { writeLine, writeNow } from '../common/output.ts';
import { checkHtmlFile, writeReport } from './html.ts';
import {
  type SeedFlags,
  SimExit,
  SimUsage,
  flagsToRepeat,
  mutantOf,
  ownOption,
  refuseSeedFlags,
  wantedOf,
  wholeNumber,
  workloadOf,
  workloadOption,
} from './options.ts';

interface RunFlags extends SeedFlags {
  readonly seed?: string;
  readonly codec?: boolean;
  readonly story?: boolean;
  readonly checkDeterminism?: boolean;
  readonly mutant?: string;
  readonly json?: boolean;
  readonly html?: string;
}

export function runCommand(): Command {
  return options(
    new Command('run')
      .description('answer the question of a scenario, or run random faults from a seed')
      .argument('[NAME|FILE]', 'a scenario; without it the seed decides'),
  )
    .option(
      '--seed <S>',
      'which run: 0 to 4294967295; it varies a scenario as `sim sweep` does (default: the scenario as written, or 1)',
    )
    .option(
      '--nodes <N>',
      'how many nodes: 1 to 9, or the A..B that was given to `sim swarm` (default: 3 to 7, seldom 17 to 24)',
    )
    .option(
      '--voters <N>',
      'how many of them vote; there are at least as many nodes (default: random, 3 or 5)',
    )
    .addOption(
      new Option('--preset <NAME>', 'timings (default: random)').choices(Object.keys(PRESETS)),
    )
    .option('--time <D>', 'how long things go wrong, such as 60s or 10min (default: 40 leases)')
    .action(async (name: string | undefined, flags: RunFlags) => {
      process.exitCode = await simRun(name, flags);
    });
}

export function replayCommand(): Command {
  return options(
    new Command('replay')
      .description('run a scenario file, or a seed, and tell its story')
      .argument('<SEED|FILE>', 'what failed'),
  ).action(async (what: string, flags: RunFlags) => {
    process.exitCode = await simRun(/^[0-9]+$/.test(what) ? undefined : what, {
      ...flags,
      ...(/^[0-9]+$/.test(what) ? { seed: what } : {}),
      story: flags.mutant === undefined,
    });
  });
}

function options(command: Command): Command {
  return command
    .addOption(workloadOption())
    .addOption(ownOption('--codec', 'send messages through the real codec and envelope'))
    .option('--story', 'tell what happened, line by line')
    .option('--html <FILE>', 'write a report with a timeline: one page that needs no network')
    .addOption(
      ownOption(
        '--check-determinism',
        'run twice, by reference and through the codec, and compare',
      ),
    )
    .addOption(ownOption('--mutant <ID>', 'plant this bug first'))
    .option('--json', 'one JSON object per line');
}

async function simRun(name: string | undefined, flags: RunFlags): Promise<number> {
  const seed =
    flags.seed === undefined ? undefined : wholeNumber('--seed', flags.seed, 0, 0xffff_ffff);
  if (name !== undefined) refuseSeedFlags(flags);
  const scenario = name === undefined ? null : readScenario(name);
  const plan =
    scenario === null
      ? planOf(seed ?? 1, wantedOf(flags)(seed ?? 1))
      : underSeed(scenario.plan, seed);
  const command = [
    'bellwether sim run',
    ...(name === undefined
      ? [`--seed ${plan.seed}`]
      : [quoted(name), ...(seed === undefined ? [] : [`--seed ${seed}`])]),
    ...flagsToRepeat(flags),
  ].join(' ');
  const replay = `${command} --story`;
  const { plan: _, ...asked } = scenario ?? { plan };
  const subject = { ...asked, command };
  if (flags.html !== undefined) checkHtmlFile(flags.html);
  if (flags.mutant !== undefined) {
    const ignored = (['codec', 'story', 'checkDeterminism'] as const).filter(
      (flag) => flags[flag] === true,
    );
    if (ignored.length > 0)
      throw new SimUsage(
        '--mutant cannot be combined with --codec, --story or --check-determinism',
      );
    return mutantRun(plan, subject, flags);
  }
  const trace = flags.story === true ? 'story' : 'hash';
  const others = { '--codec': flags.codec, '--check-determinism': flags.checkDeterminism };
  const workload = workloadOf(flags, others);
  const codec = flags.codec === true;
  const { result, report } = await recordRun(plan, subject, { codec, trace, workload });
  const differs = flags.checkDeterminism === true ? differences(plan, result) : [];
  const question = scenario?.question ?? null;
  const answer =
    scenario === null || scenario.answer === null
      ? null
      : reportedAnswerOf(scenario.answer, result);
  if (flags.json === true) printJson(result, differs, replay, { question, answer });
  else {
    if (scenario !== null && workload === 'jobs')
      writeNow("With --workload jobs, the simulator adds faults of its own to the scenario's.\n");
    for (const { atUs, text } of storyOf(result))
      writeNow(`${(atUs / 1_000_000).toFixed(6).padStart(12)}  ${text}\n`);
    for (const line of question === null
      ? tellRun(result, replay)
      : tellAnswer(question, answer, result, replay, scenario?.source))
      writeNow(`${line}\n`);
    for (const difference of differs) writeNow(`FAIL (nondeterminism): ${difference}\n`);
    if (flags.checkDeterminism === true && differs.length === 0)
      writeNow('  The same again, by reference and through the codec: the hashes are equal.\n');
  }
  if (flags.html !== undefined) writeReport(flags.html, report, flags);
  if (result.verdict !== 'pass') return SimExit[result.verdict];
  return differs.length > 0 ? SimExit.nondeterminism : SimExit.pass;
}

/**
 * Runs the plan with a planted bug. This takes a worker, because modules are patched as they load.
 */
async function mutantRun(plan: Plan, subject: Subject, flags: RunFlags): Promise<number> {
  await using worker = openWorker(mutantOf(flags.mutant)!);
  const workload = workloadOf(flags);
  const recorded = flags.html === undefined ? null : await worker.record(plan, subject, workload);
  const [row] = recorded?.rows ?? (await worker.run([plan], workload));
  if (flags.json === true)
    writeLine({
      event: 'verdict',
      schema: 1,
      ...row,
      verdict: row!.verdict === 'pass' ? 'pass' : 'fail',
      failed: row!.verdict,
    });
  else
    writeNow(
      `seed ${plan.seed} with the bug '${flags.mutant}': ${qualified(row!.verdict, row!.outsideGuarantees)}${row!.invariant === null ? '' : ` ${row!.invariant}`}${row!.words === null ? '' : `: ${row!.words}`}\n`,
    );
  if (recorded?.report !== undefined) writeReport(flags.html!, recorded.report, flags);
  return SimExit[row!.verdict];
}

/**
 * Runs the same plan again, by reference and through the codec. Each run must give the same hash.
 */
function differences(plan: Plan, first: RunResult): string[] {
  return [{ codec: false }, { codec: true }].flatMap((options) => {
    const again = runPlan(plan, options);
    return again.traceHash === first.traceHash
      ? []
      : [
          `${options.codec ? 'through the codec' : 'by reference'} the trace is ${again.traceHash}, not ${first.traceHash}`,
        ];
  });
}

interface Asked {
  readonly question: string | null;
  readonly answer: string | null;
}

function printJson(
  result: RunResult,
  differs: readonly string[],
  replay: string,
  asked: Asked,
): void {
  for (const { atUs, node, text } of storyOf(result))
    writeLine({ event: 'story', atUs, node, text });
  for (const violation of result.violations) writeLine({ event: 'violation', ...violation });
  const { plan, verdict } = result;
  writeLine({
    event: 'verdict',
    schema: 1,
    verdict: verdict === 'pass' && differs.length === 0 ? 'pass' : 'fail',
    failed: verdict === 'pass' ? (differs.length === 0 ? null : 'nondeterminism') : verdict,
    outsideGuarantees: outsideText(result),
    seed: plan.seed,
    nodes: plan.nodes.length,
    voters: plan.voters,
    preset: plan.timing,
    features: plan.features,
    steps: plan.steps.length,
    hits: result.hits.map((hit) => hitText(hit, plan)),
    warnings: warningsOf(result),
    excusedChecks: result.excusedChecks,
    firstLeaderMs: result.gaps.firstUs === null ? null : measure('firstLeaderMs', result),
    failoverMs: result.failoverUs === null ? null : measure('failoverMs', result),
    takeoverMs: measure('takeoverMs', result),
    leaderlessMs: measure('leaderlessMs', result),
    detectionMs: measure('detectionMs', result), // JSON has null for Infinity
    recoveryMs: result.recoveryUs === undefined ? null : result.recoveryUs / 1_000,
    leaderUnknownMs: result.leaderUnknown === undefined ? null : measure('leaderUnknownMs', result),
    falseFailures: result.falseFailures ?? null,
    twoLeadersMs: (result.twoLeadersUs ?? 0) / 1_000,
    ...extentOf(result),
    events: result.events,
    acquisitions: result.acquisitions,
    takeovers: result.takeovers,
    closest: result.closest,
    views: result.views,
    leaders: result.leaders,
    checks: result.checks,
    network: result.network,
    traceHash: result.traceHash,
    replay,
    ...asked,
  });
}
