import { Command } from 'commander';
import { MUTANTS } from '../../sim/mutants/index.ts';
import { readScenario, scenarioNames } from '../../sim/runner/files.ts';
import { type Score, checkMutants, medianOf, scoreMutants } from '../../sim/runner/score.ts';
import { writeLine, writeNow } from '../common/output.ts';
import {
  SimExit,
  SimUsage,
  jobsOf,
  mutantOf,
  progress,
  readText,
  wholeNumber,
  writeText,
} from './options.ts';

const PAGE = 'docs/simulator-internals.md';

export function mutantsCommand(): Command {
  return new Command('mutants')
    .description('plant known bugs, one at a time; each must be found')
    .argument('[ID...]', 'only these')
    .option('--budget <N>', 'seeds that each may take', '300')
    .option(
      '--sweeps <N>',
      'how often, each time from another first seed; the median is reported',
      '1',
    )
    .option('--jobs <N>', 'worker threads (default: all processors)')
    .option('--json', 'one JSON object per line')
    .option('--table', 'print the table as Markdown')
    .option('--write', 'write the tables into docs/simulator-internals.md of the working directory')
    .action(
      async (
        ids: string[],
        flags: {
          readonly budget: string;
          readonly sweeps: string;
          readonly jobs?: string;
          readonly json?: boolean;
          readonly table?: boolean;
          readonly write?: boolean;
        },
      ) => {
        const mutants = ids.length === 0 ? MUTANTS : ids.map((id) => mutantOf(id)!);
        // All, even if only some are named: if a patch no longer fits, nobody looks for its bug.
        await checkMutants(MUTANTS);
        const bar = progress(mutants.length, 'planted bugs');
        const scores = await scoreMutants(mutants, {
          budget: wholeNumber('--budget', flags.budget, 1, 100_000),
          sweeps: wholeNumber('--sweeps', flags.sweeps, 1, 100),
          jobs: jobsOf(flags.jobs),
          scenarios: scenarioNames().map((name) => readScenario(name).plan),
          onScore: () => bar.step(1),
        });
        bar.done();
        if (flags.write === true) {
          if (ids.length > 0)
            throw new SimUsage('--write writes the table of all mutants: name none');
          const head = headOf(scores, `--budget ${flags.budget} --sweeps ${flags.sweeps}`);
          writeText(
            PAGE,
            between(readText(PAGE), `${head}\n\n${summaryOf(scores)}\n${tableOf(scores)}`),
          );
        }
        const survivors = scores.filter(({ killer }) => killer === null).map(({ id }) => id);
        if (flags.json === true) {
          for (const score of scores) writeLine({ event: 'mutant', ...score });
          writeLine({
            event: 'verdict',
            schema: 1,
            verdict: survivors.length === 0 ? 'pass' : 'fail',
            mutants: scores.length,
            killed: scores.length - survivors.length,
            survivors,
          });
        } else if (flags.table === true) writeNow(tableOf(scores));
        else {
          for (const score of scores)
            writeNow(
              `${score.killer === null ? 'NOT FOUND' : 'found    '}  ${score.id.padEnd(24)} ${(score.killer ?? '').padEnd(22)} ${seedsOf(score).padStart(5)}  ${score.bug}\n`,
            );
          writeNow(
            survivors.length === 0
              ? `PASS: all ${scores.length} planted bugs were found.\n`
              : `FAIL: not found: ${survivors.join(', ')}\n`,
          );
        }
        process.exitCode = survivors.length === 0 ? SimExit.pass : SimExit.survivor;
      },
    );
}

function seedsOf(score: Score): string {
  return score.seeds.length === 0 ? '' : String(medianOf(score.seeds));
}

function headOf(scores: readonly Score[], flags: string): string {
  const found = scores.filter(({ killer }) => killer !== null).length;
  return `${scores.length} bugs, ${found === scores.length ? 'all' : found} found (\`bellwether sim mutants ${flags}\`):`;
}

/** One row for each invariant that found bugs. Those that found most come first. */
export function summaryOf(scores: readonly Score[]): string {
  const by = new Map<string, Score[]>();
  for (const score of scores) {
    const killer =
      score.killer === null
        ? 'nothing'
        : score.seeds.length === 0
          ? 'a directed schedule or a scenario'
          : `\`${score.killer}\``;
    by.set(killer, [...(by.get(killer) ?? []), score]);
  }
  const rows = [...by]
    .sort(([a, x], [b, y]) => y.length - x.length || (a < b ? -1 : 1))
    .map(
      ([killer, some]) =>
        `| ${killer} | ${some.length} | ${some.flatMap(({ seeds }) => seeds).length === 0 ? '–' : medianOf(some.flatMap(({ seeds }) => seeds))} |`,
    );
  return `${['| found by | planted bugs | seeds needed (median) |', '|---|---|---|', ...rows].join('\n')}\n`;
}

const [BEGIN, END] = ['<!-- mutants -->', '<!-- /mutants -->'];

/** Replaces the text between the markers. @throws SimUsage if there are none. */
export function between(text: string, content: string): string {
  const [from, to] = [text.indexOf(BEGIN), text.indexOf(END)];
  if (from < 0 || to < from) throw new SimUsage(`there is no ${BEGIN} … ${END}`);
  return `${text.slice(0, from + BEGIN.length)}\n\n${content.trim()}\n\n${text.slice(to)}`;
}

/** One line for each bug. */
export function tableOf(scores: readonly Score[]): string {
  const rows = scores.map(
    (score) =>
      `| ${score.bug} | \`${score.killer ?? 'survived'}\` | ${seedsOf(score) || 'directed'} |`,
  );
  return `${['| bug | found by | seeds (median) |', '|---|---|---|', ...rows].join('\n')}\n`;
}
