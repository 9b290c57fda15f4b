import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Registry } from 'prom-client';
import { project } from './peers.ts';
import { scraped } from './scrape.ts';
import { ROOT } from './source.ts';

export const RULES = 'deploy/prometheus/bellwether.rules.yml';
/** Selects the firing alerts above `info`. */
export const FIRING = 'ALERTS{alertstate="firing",severity!="info"}';
const RULES_PATH = resolve(ROOT, process.env['ALERT_RULES'] ?? RULES);
const METRICS = new Set(readFileSync(RULES_PATH, 'utf8').match(/\bbellwether_\w+/g));

export type Scrape = ReadonlyMap<string, number>;

export interface Series {
  readonly series: string;
  readonly values: string;
}

export interface Sample {
  readonly labels: Record<string, string>;
  readonly value: number;
}

export const hasPromtool = (): boolean => spawnSync('promtool', ['--version']).error === undefined;

/** What the rules read of one target, which is down without a registry. Timestamps count from `zeroS`. */
export async function scrapeOf(
  instance: string,
  registry: Registry | undefined,
  zeroS: number,
): Promise<Scrape> {
  const all = { up: Number(registry !== undefined) };
  for (const metric of registry ? METRICS : [])
    Object.assign(all, scraped(await registry!.getSingleMetricAsString(metric)));
  return new Map(
    Object.entries(all).map(([series, value]) => {
      const [metric, labels = '}'] = series.split('{');
      return [
        `${metric}{job="bellwether",instance="${instance}",${labels}`,
        Math.round(value - (metric!.includes('_timestamp_') ? zeroS : 0)),
      ];
    }),
  );
}

export function seriesOf(scrapes: readonly Scrape[]): Series[] {
  return [...new Set(scrapes.flatMap((scrape) => [...scrape.keys()]))].map((series) => ({
    series,
    values: scrapes.map((scrape) => scrape.get(series) ?? 'stale').join(' '),
  }));
}

/** Replays the series through the rules. @returns The answer to each question. */
export function query(
  input: readonly Series[],
  questions: readonly { readonly expr: string; readonly atS: number }[],
  { sampleS, evaluationS }: { readonly sampleS: number; readonly evaluationS: number },
): Sample[][] {
  // Promtool prints an answer only if it has expected another.
  const promql_expr_test = questions.map(({ expr, atS }) => ({
    expr,
    eval_time: `${atS}s`,
    exp_samples: [{ labels: 'never', value: 0 }],
  }));
  const tests = [{ interval: `${sampleS}s`, input_series: input, promql_expr_test }];
  const file = { rule_files: [RULES_PATH], evaluation_interval: `${evaluationS}s`, tests };
  const cwd = project({ 'test.yml': JSON.stringify(file) });
  const output = spawnSync('promtool', ['test', 'rules', 'test.yml'], { cwd }).output.join('');
  const answers = output.match(/^\s*got:.*/gm) ?? [];
  if (answers.length !== questions.length) throw new Error(output);
  return answers.map((answer) =>
    [...answer.matchAll(/\{(.*?)\} ([\d.E+-]+)/g)].map(([, labels, value]) => ({
      labels: Object.fromEntries(
        [...labels!.matchAll(/(\w+)="(.*?)"/g)].map((pair) => pair.slice(1)),
      ),
      value: Number(value),
    })),
  );
}
