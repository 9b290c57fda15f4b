import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { CHARTS, DETAILS, PAGE, filesOf } from '../../bench/page/page.ts';
import { publishedFormOf } from '../../bench/page/published.ts';
import { currentFiles } from '../../bench/page/write.ts';
import { ROOT } from '../../bench/support/results.ts';
import { median, summary } from '../../bench/support/statistics.ts';
import { formatFigure } from '../../bench/support/table.ts';
import { visibleFilesIn } from '../support/source.ts';

const ms = (...values) => values.map((value) => ({ value, unit: 'ms' }));

function generate(template, rows) {
  const columns = ['Bellwether', 'Bellwether, tuned', 'one', 'two'];
  const tables = [{ title: 'A race', method: 'How it ran.', columns, rows }];
  const source = { command: 'run it', commit: 'abc', hardware: 'a box', busyPercent: 7 };
  return filesOf(template, new Map([['race', { ...source, versions: { one: '1.2' }, tables }]]));
}

describe('the page of benchmarks', () => {
  it('is what the committed results give: run `npm run generate` otherwise', () => {
    const charts = visibleFilesIn(join(ROOT, CHARTS)).map((name) => `${CHARTS}/${name}`);
    const committed = [PAGE, DETAILS, ...charts].map((path) => [
      path,
      readFileSync(join(ROOT, path), 'utf8'),
    ]);
    expect(Object.fromEntries(committed)).toEqual(Object.fromEntries(currentFiles()));
  });

  it('counts a row as lost only if a peer is better than our defaults', () => {
    const page = generate('{{losses}}', [
      { label: 'slower', cells: ms(5, 1, 4, 3), better: 'lower' },
      { label: 'fewer', cells: ms(5, 9, 6, 4), better: 'higher' },
      { label: 'tied', cells: ms(5, 5, 5, 6), better: 'lower' },
      { label: 'beaten by ourselves', cells: ms(5, 1, 6, 6), better: 'lower' },
      { label: 'no comparison', cells: ms(5, 1, 1, 1) },
    ]).get(PAGE);
    expect(page).toBe('[A race](#a-race) (2 of 4)');
  });

  it('gives a table its method, best figure and source, also if the template omits it', () => {
    const rows = [{ label: 'lap', cells: [...ms(5, 6, 4), null], better: 'lower' }];
    const page = generate('{{others}}', rows).get(PAGE);
    expect(page).toContain('### A race\n\nHow it ran.');
    expect(page).toContain('| lap | 5 ms | 6 ms | **4 ms** | – |');
    expect(page).toContain('`run it`: one 1.2, commit abc, 7 % busy');
  });

  it('puts settings and further suites on the second page, with links', () => {
    const rows = [{ label: 'lap', cells: ms(5, 4), better: 'lower', chart: true }];
    const table = (title, peer, method = '') => ({
      title,
      method,
      columns: ['Bellwether', peer],
      rows,
    });
    const resultOf = (command, ...tables) => [command, { command, versions: {}, tables }];
    const results = new Map([
      resultOf('race', table('Race', 'one', 'Laps.\n\n- Tyres.'), table('Then', 'Release 0.1')),
      resultOf('walk', table('Walk', 'one')),
    ]);
    const files = filesOf('{{losses}}\n{{race}}', results, '{{settings}}{{others}}');
    const outline = (path) => files.get(path).match(/(?<=^### ).*|(?<=<sub>`)\w+|Laps|Tyres/gm);
    expect(outline(PAGE)).toEqual(['Race', 'Laps', 'race']);
    expect(outline(DETAILS)).toEqual(['Race: settings', 'Tyres', 'Walk', 'walk']);
    expect(files.get(PAGE)).toContain('(internals/benchmarks.md#race-settings)');
    expect(files.get(PAGE)).toContain('[Walk](internals/benchmarks.md#walk) (1 of 1)');
    expect(files.get(DETAILS)).toContain('(../charts/walk.svg)');

    // An earlier release is no rival, and its table is not published.
    expect(files.get(PAGE)).not.toContain('Then');
  });

  it('names the usual machine once, and any other below its run', () => {
    const tables = [{ title: 'Race', method: '', columns: [], rows: [] }];
    const versions = { 'Node.js': '20' };
    const runs = ['laptop', 'box', 'box'].map((hardware, i) => [
      `run${i}`,
      { command: `run${i}`, hardware, versions, tables },
    ]);
    const page = filesOf('{{machine}}\n{{others}}', new Map(runs)).get(PAGE);
    expect(page.match(/box|laptop|run\d/g)).toEqual(['box', 'run0', 'laptop', 'run1', 'run2']);
  });

  it('counts the steps that passed on a platform, and shows any other', () => {
    const rows = ['passed', 'failed', 'passed'].map((result) => ({
      label: 'Boot',
      cells: [result, null],
    }));
    const table = { title: 'Kubernetes', columns: ['Result', 'Tenures'], rows };
    expect(publishedFormOf(table).rows).toEqual([
      { label: '2 steps', cells: ['passed'] },
      { label: 'Boot', cells: ['failed'] },
    ]);
  });

  it('gives the cost of an option as a change', () => {
    const memory = [50, 60].map((value) => ({ value, unit: 'MB' }));
    const rows = [ms(4, 5), ms(5, 4), ms(999, 998), memory].map((cells) => ({ cells }));
    const table = publishedFormOf({
      title: 'The cost of a key',
      columns: ['Without', 'With'],
      rows,
    });
    expect(table.rows.flatMap(({ cells }) => cells)).toEqual([
      '25 % more',
      '20 % less',
      'the same',
      '10 MB more',
    ]);
  });

  it('leaves out a suite that has no result', () => {
    expect(generate('before\n\n{{walk}}\n\nafter', []).get(PAGE)).toBe('before\n\nafter');
  });

  it('gives a cell without a figure its text in place of a bar', () => {
    const rows = [{ label: 'Cut', cells: [...ms(100, 50, 25), 'over 10 s'], chart: true }];
    const svg = generate('{{race}}', rows).get(`${CHARTS}/a-race.svg`);
    expect(svg).toContain('>over 10 s</text>');
    expect(svg.match(/<rect class="ours"/g)).toHaveLength(3);
  });

  it('draws bars in proportion, and keeps labels text', () => {
    const rows = [{ label: '<a> & b', cells: ms(100, 50, 25, 0), chart: true }];
    const svg = generate('{{race}}', rows).get(`${CHARTS}/a-race.svg`);
    const widths = [...svg.matchAll(/<rect class="ours".*? width="(\d+)"/g)].map(([, it]) => +it);
    expect(widths.map((width) => Math.round((20 * width) / widths[0]))).toEqual([20, 10, 5, 0]);
    expect(svg).toContain('&#60;a&#62; &#38; b');
  });
});

describe('figures', () => {
  it.each([
    [{ value: 1_724, unit: 'ms', worst: 1_990 }, '1.72 s (1.99)'],
    [{ value: 6.184, unit: 'ms', worst: 1_200 }, '6.18 ms (1,200)'],
    [{ value: 4_694.4, unit: '/s' }, '4,694/s'],
    [{ value: 0 }, '0'],
  ])('prints %j', (figure, text) => expect(formatFigure(figure)).toBe(text));

  it('takes the median in numeric order, and has no summary of nothing', () => {
    expect([median([10, 9, 2]), median([10, 9, 2, 1]), summary([], 'ms')]).toEqual([9, 5.5, null]);
  });
});
