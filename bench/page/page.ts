import type { Result } from '../support/results.ts';
import {
  type Row,
  type Table,
  formatFigure,
  isFigure,
  isOurs,
  markdownOf,
  withoutWorst,
} from '../support/table.ts';
import { chartOf } from './chart.ts';

export const PAGE = 'docs/benchmarks.md';
export const CHARTS = 'docs/charts';

/** As GitHub makes it from a heading. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-');

function sourceOf({ command, commit, hardware, busyPercent, versions }: Result): string {
  const names = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
  const machine = `${hardware}, ${busyPercent} % busy`;
  return `<sub>\`${command}\` · commit ${commit} · ${names.join(', ')} · ${machine}</sub>`;
}

function sectionOf(table: Table, result: Result): string {
  const image = `![${table.title}: bars of the table below](charts/${anchorOf(table.title)}.svg)`;
  const chart = chartOf(table) === null ? [] : [image];
  const parts = [`### ${table.title}`, table.method, ...chart, markdownOf(table), sourceOf(result)];
  return parts.join('\n\n');
}

/** The comparisons in which a peer's figure is better than that of the first column. */
function lossesOf({ title, columns, rows }: Table): Row[] {
  return rows.flatMap((row) => {
    const [ours] = row.cells;
    if (row.better === undefined || !isFigure(ours)) return [];
    const sign = row.better === 'lower' ? 1 : -1;
    const winners = row.cells.flatMap((cell, i) => {
      if (isOurs(columns[i]!) || !isFigure(cell) || sign * cell.value >= sign * ours.value)
        return [];
      const text = `${columns[i]} ${formatFigure(withoutWorst(cell))}`;
      return [{ text, rank: sign * cell.value }];
    });
    if (winners.length === 0) return [];
    const better = winners.toSorted((a, b) => a.rank - b.rank).map(({ text }) => text);
    const cells = [row.label, withoutWorst(ours), better.join(', ')];
    return [{ label: `[${title}](#${anchorOf(title)})`, cells }];
  });
}

/**
 * The page and its charts, by their paths in the repository.
 *
 * @param template `{{NAME}}` stands for a result's tables, and `{{losses}}` for the rows that we
 *   lose. `{{others}}` gets the results that the template does not name. A suite without a result
 *   has no table.
 */
export function filesOf(
  template: string,
  results: ReadonlyMap<string, Result>,
): Map<string, string> {
  const placeholder = /\{\{([\w-]+)\}\}/g;
  const placed = [...template.matchAll(placeholder)].map(([, name]) => name!);
  const others = [...results.keys()].filter((name) => !placed.includes(name));
  const tables = [...placed, ...others].flatMap((name) => results.get(name)?.tables ?? []);
  const sectionsOf = (name: string): string => {
    const result = results.get(name);
    if (result === undefined) return '';
    return result.tables.map((table) => sectionOf(table, result)).join('\n\n');
  };
  const page = template.replace(placeholder, (_, name: string) => {
    if (name === 'others') return others.map(sectionsOf).join('\n\n');
    if (name !== 'losses') return sectionsOf(name);
    return markdownOf({ columns: ['Row', 'Bellwether', 'Better'], rows: tables.flatMap(lossesOf) });
  });
  const files = new Map([[PAGE, page.replace(/\n{3,}/g, '\n\n')]]);
  for (const table of tables) {
    const chart = chartOf(table);
    if (chart !== null) files.set(`${CHARTS}/${anchorOf(table.title)}.svg`, chart);
  }
  return files;
}
