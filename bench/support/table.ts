/** A measured number. The page prints three significant digits, and `ms` from 1,000 on as `s`. */
export interface Figure {
  readonly value: number;
  /** Such as `ms`, `%`, `MB` or `/s`. A count has none. */
  readonly unit?: string;
  /** The worst of several samples, whose median is `value`. Printed in brackets. */
  readonly worst?: number;
}

/** Null: not measured, or without meaning for that column. */
export type Cell = Figure | string | null;

export interface Row {
  readonly label: string;
  readonly cells: readonly Cell[];
  /**
   * Set if the first cell is Bellwether's and the others are those of peers. The page then marks
   * the best figure, and lists the row among the losses unless that figure is ours.
   */
  readonly better?: 'lower' | 'higher';
  /** Draws the row's figures as bars above the table. */
  readonly chart?: boolean;
}

export interface Table {
  /** A heading of the page, and so an anchor. */
  readonly title: string;
  /** What ran and what was counted, in Markdown. */
  readonly method: string;
  /** One heading for each cell of a row. */
  readonly columns: readonly string[];
  readonly rows: readonly Row[];
}

export function formatNumber(value: number): string {
  const digits = Math.abs(value) >= 100 ? { maximumFractionDigits: 0 } : THREE_DIGITS;
  return value.toLocaleString('en-US', digits);
}

const THREE_DIGITS = { maximumSignificantDigits: 3 };

export function formatFigure({ value, unit = '', worst }: Figure): string {
  const isSeconds = unit === 'ms' && Math.abs(value) >= 1_000;
  const scaled = (figure: number): string => formatNumber(isSeconds ? figure / 1_000 : figure);
  const gap = unit === '' || unit.startsWith('/') ? '' : ' ';
  const text = `${scaled(value)}${gap}${isSeconds ? 's' : unit}`;
  return worst === undefined ? text : `${text} (${scaled(worst)})`;
}

export const isFigure = (cell: Cell | undefined): cell is Figure =>
  typeof cell === 'object' && cell !== null;

export const withoutWorst = ({ value, unit = '' }: Figure): Figure => ({ value, unit });

/** Adds a column with the first one's figures divided by the second one's. */
export function withRatio(table: Table): Table {
  const rows = table.rows.map(({ label, cells }): Row => {
    const [now, before] = cells;
    const hasRatio = isFigure(now) && isFigure(before) && before.value !== 0;
    return { label, cells: [...cells, hasRatio ? { value: now.value / before.value } : null] };
  });
  return { ...table, columns: [...table.columns, 'Ratio'], rows };
}

/** A table may have several columns for Bellwether, with different settings. */
export const isOurs = (column: string): boolean => column.startsWith('Bellwether');

/** The columns with the row's best figure. Empty if the row is no comparison. */
function bestColumns({ cells, better }: Row): readonly number[] {
  if (better === undefined) return [];
  const values = cells.filter(isFigure).map(({ value }) => value);
  const best = better === 'lower' ? Math.min(...values) : Math.max(...values);
  return cells.flatMap((cell, i) => (isFigure(cell) && cell.value === best ? [i] : []));
}

export function markdownOf({ columns, rows }: Pick<Table, 'columns' | 'rows'>): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  const lineOf = (row: Row): string => {
    const best = bestColumns(row);
    const texts = row.cells.map((cell) => (isFigure(cell) ? formatFigure(cell) : (cell ?? '–')));
    return line([row.label, ...texts.map((text, i) => (best.includes(i) ? `**${text}**` : text))]);
  };
  const rule = `|---|${'---|'.repeat(columns.length)}`;
  return [line(['', ...columns]), rule, ...rows.map(lineOf)].join('\n');
}
