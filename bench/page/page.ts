import { posix } from 'node:path';
import type { Result } from '../support/results.ts';
import { type Row, type Table, isFigure, isOurs, markdownOf } from '../support/table.ts';
import { chartOf } from './chart.ts';
import { publishedFormOf } from './published.ts';

export const PAGE = 'docs/benchmarks.md';
export const DETAILS = 'docs/internals/benchmarks.md';
export const CHARTS = 'docs/charts';

/** As GitHub makes it from a heading. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-');

const machineOf = ({ hardware, versions }: Result): string =>
  `${hardware}, Node.js ${versions['Node.js']}`;

function mostCommon(texts: readonly string[]): string {
  const countOf = (text: string): number => texts.filter((other) => other === text).length;
  return texts.toSorted((a, b) => countOf(b) - countOf(a))[0] ?? '';
}

/** The small print of a run. It names the machine only if that is not the usual one. */
function sourceOf(result: Result, usualMachine: string): string {
  const { command, commit, busyPercent, versions } = result;
  const facts = [
    ...Object.entries(versions)
      .filter(([name]) => name !== 'Node.js')
      .map(([name, version]) => `${name} ${version}`),
    `commit ${commit}`,
    ...(machineOf(result) === usualMachine ? [] : [machineOf(result)]),
    `${busyPercent} % busy`,
  ];
  return `<sub>\`${command.replace('npm run bench -- ', '')}\`: ${facts.join(', ')}</sub>`;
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

/** Links to the table if a peer's figure beats that of the first column, and counts such rows. */
function lossesOf({ title, columns, rows }: Table): string[] {
  const isLost = ({ cells, better }: Row): boolean => {
    const [ours] = cells;
    const sign = better === 'lower' ? 1 : -1;
    const peers = cells.filter((_, i) => !isOurs(columns[i]!)).filter(isFigure);
    return isFigure(ours) && peers.some(({ value }) => sign * value < sign * ours.value);
  };
  const compared = rows.filter(({ better }) => better !== undefined);
  const lost = compared.filter(isLost).length;
  return lost === 0 ? [] : [`[${title}](#${anchorOf(title)}) (${lost} of ${compared.length})`];
}

/**
 * Both pages and their charts, by their paths in the repository.
 *
 * In a template, `{{NAME}}` stands for a result's tables, and `{{others}}` for the results that
 * neither template names. A suite without a result has no table. `{{losses}}` names the tables in
 * which we lose, `{{settings}}` gives each system's settings, and `{{machine}}` the usual machine.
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
  const tablesOf = (name: string): readonly Table[] =>
    results.get(name)?.tables.flatMap((table) => publishedFormOf(table) ?? []) ?? [];
  const tables = names.flatMap(tablesOf);
  const machine = mostCommon([...results.values()].map(machineOf));
  const blocksOf = (key: string, page: string): string[] => {
    if (key === 'machine') return [machine];
    if (key === 'settings') return tables.map(settingsOf);
    if (key === 'losses') return [tables.flatMap(lossesOf).join(', ')];
    return (key === 'others' ? others : [key]).flatMap((name) => {
      const shown = tablesOf(name);
      if (shown.length === 0) return [];
      return [
        ...shown.map((table) => sectionOf(table, page)),
        sourceOf(results.get(name)!, machine),
      ];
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
