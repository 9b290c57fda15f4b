import { posix } from 'node:path';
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
export const DETAILS = 'docs/internals/benchmarks.md';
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

const linkFrom = (page: string, target: string): string =>
  posix.relative(posix.dirname(page), target);

/** A suite links to a table by its anchor alone, because it does not know which page has it. */
function withLinksTo(text: string, otherText: string, otherPath: string): string {
  const anchors = otherText.match(/(?<=^### ).*/gm)?.map(anchorOf) ?? [];
  return text.replace(/\]\(#([^)]+)\)/g, (link, anchor: string) =>
    anchors.includes(anchor) ? `](${otherPath}#${anchor})` : link,
  );
}

const isBesideRelease = ({ columns }: Table): boolean =>
  columns.some((column) => column.startsWith('Release '));

/** A method says what was measured, and may go on with a list of each system's settings. */
const partsOf = ({ method }: Table): string[] => method.split(/\n\n(?=- )/);

function settingsOf(table: Table): string {
  const [, ...settings] = partsOf(table);
  return settings.length === 0 ? '' : [`### ${table.title}: settings`, ...settings].join('\n\n');
}

function sectionOf(table: Table, page: string): string {
  const anchor = anchorOf(table.title);
  const image = `![${table.title}: bars of the table below](${linkFrom(page, CHARTS)}/${anchor}.svg)`;
  const chart = chartOf(table) === null ? [] : [image];
  const link = ` See [each system's settings](#${anchor}-settings).`;
  const method = `${partsOf(table)[0]}${settingsOf(table) === '' ? '' : link}`;
  return [`### ${table.title}`, method, ...chart, markdownOf(table)].join('\n\n');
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
 * Both pages and their charts, by their paths in the repository.
 *
 * In a template, `{{NAME}}` stands for a result's tables, and `{{others}}` for the results that
 * neither template names. A suite without a result has no table. `{{losses}}` gathers the rows that
 * we lose, `{{settings}}` each system's settings, and `{{releases}}` the tables that compare with
 * an earlier release.
 *
 * @param template For the page of users.
 * @param details For the page of contributors.
 */
export function filesOf(
  template: string,
  results: ReadonlyMap<string, Result>,
  details = '',
): Map<string, string> {
  const placeholder = /\{\{([\w-]+)\}\}/g;
  const placed = [...(template + details).matchAll(placeholder)].map(([, name]) => name!);
  const others = [...results.keys()].filter((name) => !placed.includes(name));
  const names = [...placed, ...others];
  const tablesOf = (name: string): readonly Table[] => results.get(name)?.tables ?? [];
  const tables = names.flatMap(tablesOf);
  const losses = tables.filter((table) => !isBesideRelease(table)).flatMap(lossesOf);
  const blocksOf = (key: string, page: string): string[] => {
    if (key === 'settings') return tables.map(settingsOf);
    if (key === 'losses')
      return [markdownOf({ columns: ['Row', 'Bellwether', 'Better'], rows: losses })];
    const isReleases = key === 'releases';
    return (isReleases ? names : key === 'others' ? others : [key]).flatMap((name) => {
      const shown = tablesOf(name).filter((table) => isBesideRelease(table) === isReleases);
      if (shown.length === 0) return [];
      return [...shown.map((table) => sectionOf(table, page)), sourceOf(results.get(name)!)];
    });
  };
  const fill = (page: string, text: string): string =>
    text
      .replace(placeholder, (_, key: string) => blocksOf(key, page).join('\n\n'))
      .replace(/\n{3,}/g, '\n\n');
  const [first, second] = [fill(PAGE, template), fill(DETAILS, details)];
  const files = new Map([
    [PAGE, withLinksTo(first, second, linkFrom(PAGE, DETAILS))],
    [DETAILS, withLinksTo(second, first, linkFrom(DETAILS, PAGE))],
  ]);
  for (const table of tables) {
    const chart = chartOf(table);
    if (chart !== null) files.set(`${CHARTS}/${anchorOf(table.title)}.svg`, chart);
  }
  return files;
}
