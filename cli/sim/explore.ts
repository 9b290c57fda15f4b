import { Command } from 'commander';
import type { Exploration } from '../../sim/model-checking/explore.ts';
import { type StartName, ALL_STARTS } from '../../sim/model-checking/all-starts.ts';
import { exploreAll } from '../../sim/harness/explorer.ts';
import { Exit, writeLine, writeNow } from '../common/output.ts';
import {
  changingLine,
  interruptible,
  jobsOf,
  mutantOf,
  ownOption,
  SimExit,
  timeUs,
  wholeNumber,
} from './options.ts';

const NAMES = Object.keys(ALL_STARTS) as StartName[];

interface Flags {
  readonly depth: string;
  readonly budget: string;
  readonly mishaps: string;
  readonly start?: StartName;
  readonly mutant?: string;
  readonly jobs?: string;
  readonly json?: boolean;
}

export function exploreCommand(): Command {
  return new Command('explore')
    .description('try every order of events among a few voters or replicas')
    .option('--depth <N>', 'steps from each start, if the budget allows', '1000')
    .option('--budget <D>', 'time for each start, such as 30s or 5min', '30s')
    .option('--mishaps <N>', 'how many things may go wrong on each path', '1')
    .addOption(ownOption('--start <NAME>', 'begin only here').choices(NAMES))
    .addOption(ownOption('--mutant <ID>', 'plant this bug first'))
    .option('--jobs <N>', 'worker threads (default: all processors)')
    .option('--json', 'one JSON object per line')
    .action(run);
}

async function run(flags: Flags): Promise<void> {
  const bounds = {
    depth: wholeNumber('--depth', flags.depth, 1, 1_000),
    budgetMs: timeUs(flags.budget, '--budget')! / 1_000,
    mishaps: wholeNumber('--mishaps', flags.mishaps, 0, 9),
  };
  const mutant = mutantOf(flags.mutant) ?? null;
  const starts = flags.start === undefined ? NAMES : [flags.start];
  const stop = interruptible();
  const line = changingLine();
  const explorations = await exploreAll(
    starts,
    bounds,
    mutant,
    jobsOf(flags.jobs),
    ({ start, states, depth }) => {
      line.line(() => `${start}: ${states} states, ${depth} steps complete`);
      return !stop.isStopped();
    },
  );
  line.done();
  stop.done();
  const [worst] = explorations
    .filter(({ counterexample }) => counterexample !== null)
    .sort((a, b) => a.counterexample!.steps - b.counterexample!.steps);
  const isGood = worst === undefined && explorations.every(({ isReached }) => isReached);
  const states = explorations.reduce((sum, one) => sum + one.states, 0);
  if (flags.json === true) {
    for (const { counterexample, ...one } of explorations)
      writeLine({ event: 'start', ...one, steps: counterexample?.steps ?? null });
    const counterexample =
      worst === undefined ? null : { start: worst.start, ...worst.counterexample };
    const verdict = !isGood ? 'fail' : stop.isStopped() ? 'stopped' : 'pass';
    writeLine({ event: 'verdict', schema: 1, verdict, states, bounds, counterexample });
  } else {
    for (const one of explorations) writeNow(`${one.start.padEnd(18)} ${formatExploration(one)}\n`);
    if (worst !== undefined) writeNow(failure(worst));
    else if (isGood && stop.isStopped())
      writeNow(`STOPPED: none of the ${states} states so far is bad.\n`);
    else if (isGood) writeNow(`PASS: none of ${states} states is bad.\n`);
    else
      writeNow(
        'FAIL: something bad happens on the way to a start. `bellwether sim swarm` tells what.\n',
      );
  }
  process.exitCode = !isGood ? SimExit.safety : stop.isStopped() ? Exit.interrupted : SimExit.pass;
}

function formatExploration({ isReached, isAll, ...one }: Exploration): string {
  if (!isReached) return 'something bad happens on the way there';
  const depth = isAll ? 'all there are' : `${one.depth} steps complete`;
  return `${one.states} states, ${depth}, ${one.transitions} transitions in ${one.seconds.toFixed(1)} s`;
}

function failure({ start, counterexample }: Exploration): string {
  const { invariant, words, steps, trace } = counterexample!;
  const lines = trace.map(({ step, sent, leaders }, i) => {
    const led = leaders.length === 0 ? 'nobody leads' : `leads: ${leaders.join(', ')}`;
    return `${String(i + 1).padStart(4)}. ${step} [${led}]\n${sent.map((one) => `        sent: ${one}\n`).join('')}`;
  });
  return `FAIL (${invariant}), ${steps} steps from ${start}: ${words}\n   0. ${ALL_STARTS[start].words}\n${lines.join('')}`;
}
