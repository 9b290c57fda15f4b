// Decides what the pages show of a result: the present release, and each figure once.
import { type Row, type Table, formatFigure, isFigure } from '../support/table.ts';

/** Gives the published form of a table, or null if it stays in its result file. */
type View = (table: Table) => Table | null;

/** @param headings The published heading of each column to keep, by its heading in the result. */
function withColumns(table: Table, headings: Readonly<Record<string, string>>): Table {
  const isKept = (_: unknown, i: number): boolean => table.columns[i]! in headings;
  return {
    ...table,
    columns: table.columns.filter(isKept).map((column) => headings[column]!),
    rows: table.rows.map((row) => ({ ...row, cells: row.cells.filter(isKept) })),
  };
}

const withoutRows = (table: Table, labels: RegExp): Table => ({
  ...table,
  rows: table.rows.filter(({ label }) => !labels.test(label)),
});

/** Shows only the difference that an option makes, because other tables have the baseline. */
function asChanges(table: Table): Table {
  const changeOf = ({ label, cells: [before, after] }: Row): Row => {
    if (!isFigure(before) || !isFigure(after)) return { label, cells: [null] };
    const difference = after.value - before.value;
    const change =
      after.unit === 'MB'
        ? { value: Math.abs(difference), unit: 'MB' }
        : { value: Math.round((100 * Math.abs(difference)) / before.value), unit: '%' };
    const text = `${formatFigure(change)} ${difference > 0 ? 'more' : 'less'}`;
    return { label, cells: [change.value === 0 ? 'the same' : text] };
  };
  return { ...table, columns: table.columns.slice(1), rows: table.rows.map(changeOf) };
}

/** Counts the steps that have simply passed, and keeps every finding and failure. */
function asFindings(table: Table): Table {
  const steps = withColumns(withoutRows(table, /^[\d.]+'s /), { Result: 'Result' });
  const findings = steps.rows.filter(({ cells }) => cells[0] !== 'passed');
  const passed = { label: `${steps.rows.length - findings.length} steps`, cells: ['passed'] };
  return { ...steps, rows: [passed, ...findings] };
}

/** By the title of the table. */
const VIEWS: Readonly<Record<string, View>> = {
  'On systemd': asFindings,
  'On Docker Engine and Compose': asFindings,
  Kubernetes: asFindings,
  'The cost of maxBlockMs': asChanges,
  'The cost of a key': asChanges,
  // Its baseline is release 0.5, so it measures every change since then.
  'The cost of the history': () => null,
  'Failover with releaseOnExit': (table) =>
    withColumns(table, { 'With `releaseOnExit`': 'With `releaseOnExit`' }),
  'A flood with a key': (table) =>
    withColumns(table, { Now: 'Bellwether', 'A bare socket': 'A bare socket' }),
  // The last two columns have the final figure and its growth.
  'A day of churn': (table) => ({
    ...table,
    columns: table.columns.slice(-2),
    rows: table.rows.map((row) => ({ ...row, cells: row.cells.slice(-2) })),
  }),
  // These rows follow from the method and the other rows, or describe the harness.
  'Load of a voter': (table) =>
    withoutRows(table, /added by each node$|of all processes$|^Leases held|^Peak/),
  'Sharing out items': (table) => withoutRows(table, /items (per|of the dead) node$/),
  'Idle cost of a voter': (table) => withoutRows(table, /^Packets received/),
  'Simulated large clusters': (table) => withoutRows(table, /: packets$/),
};

export function publishedFormOf(table: Table): Table | null {
  if (table.columns.some((column) => column.startsWith('Release '))) return null;
  const view = VIEWS[table.title];
  return view === undefined ? table : view(table);
}
