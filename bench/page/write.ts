import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { RESULTS, ROOT, type Result } from '../support/results.ts';
import { CHARTS, filesOf } from './page.ts';

export function savedResults(): Map<string, Result> {
  const names = readdirSync(RESULTS)
    .filter((file) => file.endsWith('.json'))
    .sort();
  const results = names.map((file): [string, Result] => [
    basename(file, '.json'),
    JSON.parse(readFileSync(join(RESULTS, file), 'utf8')) as Result,
  ]);
  return new Map(results);
}

/** What docs/ must hold for the results in bench/results. */
export function currentFiles(): Map<string, string> {
  const template = (name: string): string => readFileSync(join(ROOT, 'bench/page', name), 'utf8');
  return filesOf(template('template.md'), savedResults(), template('details.md'));
}

export function writePage(): void {
  const files = currentFiles();
  mkdirSync(join(ROOT, CHARTS), { recursive: true });
  for (const chart of readdirSync(join(ROOT, CHARTS)))
    if (!files.has(`${CHARTS}/${chart}`)) rmSync(join(ROOT, CHARTS, chart), { force: true });
  for (const [path, text] of files) writeFileSync(join(ROOT, path), text);
}
