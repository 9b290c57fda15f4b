import { readFile } from 'node:fs/promises';
import type { Plan } from '../plan/plan.ts';
import { exploreAll } from './explorer.ts';
import { type Mutant, applyMutant, shortRunOf } from './mutant.ts';
import { readScenario } from './files.ts';
import { type Task, runTasks, seedTasks } from './pool.ts';
import type { RunSummary } from './summary.ts';
import { moduleOf } from './threads.ts';

/** Whether and how a mutant was found. */
export interface Score {
  readonly id: string;
  readonly bug: string;
  readonly file: string;
  /** The invariant that found it, or `liveness`; null if nothing did. */
  readonly killer: string | null;
  /** Number of seeds that each sweep needed. Reports show the median. */
  readonly seeds: readonly number[];
  readonly words: string | null;
}

export interface ScoreOptions {
  readonly budget: number;
  readonly jobs: number;
  /** How many sweeps to run, each from another first seed. */
  readonly sweeps: number;
  /** Scenarios that are tried if no seed finds the mutant. */
  readonly scenarios: readonly Plan[];
  onScore?(score: Score): void;
}

/** Number of seeds that are tried before all scripts and scenarios. */
const FEW = 20;

/** Distance between the first seeds of two sweeps. */
const BAND = 10_000;

const readBuilt = (file: string): Promise<string> => readFile(moduleOf(file), 'utf8');

/**
 * Checks, before any mutant runs, that each still matches exactly one place in the built source.
 *
 * @param read Reads a source file without type annotations. Default: the built one.
 * @throws Error listing all mutants that do not match.
 */
export async function checkMutants(mutants: readonly Mutant[], read = readBuilt): Promise<void> {
  const wrong: string[] = [];
  for (const mutant of mutants) {
    try {
      applyMutant(await read(mutant.file), mutant);
    } catch (error) {
      wrong.push((error as Error).message);
    }
  }
  if (wrong.length > 0) throw new Error(wrong.join('\n'));
}

/** Runs every mutant until an invariant finds it or its budget of seeds is used up. */
export async function scoreMutants(
  mutants: readonly Mutant[],
  options: ScoreOptions,
): Promise<Score[]> {
  const waiting = mutants.map((mutant, at) => ({ mutant, at }));
  const scores: Score[] = [];
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const score = await scoreOne(next.mutant, options);
      scores[next.at] = score;
      options.onScore?.(score);
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, options.jobs) }, work));
  return scores;
}

/**
 * Whether a run failed because of the patch itself, which does not count as finding the mutant: it
 * names something that is gone, or the error came from outside the nodes.
 */
export function isMisfit({ verdict, words }: Pick<RunSummary, 'verdict' | 'words'>): boolean {
  const isBrokenCode = /ReferenceError|SyntaxError|TypeError: .* is not a (function|constructor)/;
  return verdict === 'internal' || isBrokenCode.test(words ?? '');
}

async function byModel(mutant: Mutant): Promise<Score | null> {
  const { id, bug, file, start } = mutant;
  if (start === undefined) return null;
  const bounds = { mishaps: 1, depth: Infinity, budgetMs: 300_000 };
  const [exploration] = await exploreAll([start], bounds, mutant, 1, () => true);
  const found = exploration!.counterexample;
  if (found === null) return null;
  return { id, bug, file, killer: `model (${found.invariant})`, seeds: [], words: found.words };
}

async function scoreOne(mutant: Mutant, options: ScoreOptions): Promise<Score> {
  const { budget, sweeps } = options;
  const explored = await byModel(mutant);
  if (explored !== null) return explored;
  const seeds: number[] = [];
  let first: RunSummary | null = null;
  for (let sweep = 0; sweep < sweeps; sweep += 1) {
    const from = 1 + sweep * BAND;
    const killed = (rows: readonly RunSummary[]): RunSummary | undefined =>
      rows.find(({ verdict }) => verdict !== 'pass');
    const search = async (
      tasks: readonly Task[],
      isPlanted = true,
    ): Promise<RunSummary | undefined> => {
      const killer = killed(
        await runTasks(
          tasks.map((task) =>
            mutant.workload === 'replicas'
              ? { ...task, wanted: { ...task.wanted, hasReplicas: true } }
              : mutant.workload === 'jobs'
                ? { ...task, workload: 'jobs', wanted: { ...task.wanted, mayBeLarge: false } }
                : task,
          ),
          {
            jobs: 1,
            mutant: isPlanted ? mutant : undefined,
            timeoutMs: 300_000,
            enough: (some) => killed(some) !== undefined,
          },
        ),
      );
      if (killer !== undefined && isMisfit(killer))
        throw new Error(`mutant ${mutant.id} does not fit the code: ${killer.words}`);
      return killer;
    };
    const found = (killer: RunSummary, by: string): Score => ({
      id: mutant.id,
      bug: mutant.bug,
      file: mutant.file,
      killer: by,
      seeds,
      words: killer.words,
    });
    const byScript = async (directed: NonNullable<Task['directed']>): Promise<Score | null> => {
      const killer = await search([
        { id: 0, seeds: [], wanted: {}, directed, codecEvery: 0, untilFailure: true },
      ]);
      // Programs read this in `--json`, so it keeps the released word for a script.
      return killer === undefined ? null : found(killer, `schedule ${killer.words!.split(':')[0]}`);
    };
    // Scenarios also have expectations about what users see.
    const byScenarios = async (plans: readonly Plan[]): Promise<Score | null> => {
      const task = { id: 0, seeds: [], wanted: {}, codecEvery: 0, untilFailure: true };
      const killer = await search(plans.map((plan) => ({ ...task, plans: [plan] })));
      if (killer === undefined) return null;
      return found(killer, `scenario (${killer.invariant ?? killer.verdict})`);
    };
    const named =
      mutant.scenario === undefined
        ? null
        : await byScenarios([readScenario(mutant.scenario).plan]);
    if (named !== null) return named;
    const own = mutant.script === undefined ? null : await byScript({ id: mutant.script });
    if (own !== null) return own;
    if (mutant.seed !== undefined) {
      const short = await search(seedTasks(mutant.seed, mutant.seed, shortRunOf(mutant), 0, true));
      if (short !== undefined)
        return found(short, `short run (${short.invariant ?? short.verdict})`);
    }
    // A few seeds find most mutants. The others are tried with scripts and scenarios before more
    // seeds.
    const few = mutant.workload === undefined ? Math.min(budget, FEW) : budget;
    let killer = await search(seedTasks(from, from + few - 1, {}, 0, true));
    if (killer === undefined && mutant.workload === undefined) {
      const directed = await byScript('all');
      if (directed !== null) return directed;
      const scenario = await byScenarios(options.scenarios);
      if (scenario !== null) return scenario;
      if (budget > few)
        killer = await search(seedTasks(from + few, from + budget - 1, {}, 0, true));
    }
    if (killer === undefined)
      return {
        id: mutant.id,
        bug: mutant.bug,
        file: mutant.file,
        killer: null,
        seeds,
        words: null,
      };
    const without = await search(seedTasks(killer.seed, killer.seed, {}, 0, true), false);
    if (without !== undefined)
      throw new Error(`seed ${killer.seed} also fails without ${mutant.id}: ${without.words}`);
    first ??= killer;
    seeds.push(killer.seed - from + 1);
  }
  return {
    id: mutant.id,
    bug: mutant.bug,
    file: mutant.file,
    killer: first!.invariant ?? first!.verdict,
    seeds,
    words: first!.words,
  };
}

export function medianOf(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? 0;
}
