import {
  type Row,
  type Table,
  formatFigure,
  isFigure,
  isOurs,
  withoutWorst,
} from '../support/table.ts';

const PADDING = 16;
const PANEL_WIDTH = 400;
const PANELS_PER_LINE = 2;
const TITLE_HEIGHT = 28;
const BAR_PITCH = 24;
const BAR_HEIGHT = 16;
/** Wide enough for the sans-serif fonts of all systems at 13 px. */
const CHARACTER_WIDTH = 7;
const VALUE_WIDTH = 84;

// The chart has its own background, so it also reads where the page's theme is not the system's.
const STYLE = `
text { font: 13px system-ui, sans-serif; fill: #1f2328 }
.title { font-weight: 600 }
.paper { fill: #fff; stroke: #d1d9e0 }
.ours { fill: #0969da }
.peer { fill: #9aa4af }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 }
  .paper { fill: #0d1117; stroke: #3d444d }
  .ours { fill: #4493f8 }
  .peer { fill: #656c76 }
}`;

const escaped = (markdown: string): string =>
  markdown.replaceAll('`', '').replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);

const sizeOf = (width: number, height: number): string => `width="${width}" height="${height}"`;

/** One row as bars on a linear scale from zero. */
function panelOf(row: Row, columns: readonly string[]): string[] {
  const labelWidth = CHARACTER_WIDTH * Math.max(...columns.map(({ length }) => length));
  const longest = Math.max(40, PANEL_WIDTH - labelWidth - VALUE_WIDTH - PADDING);
  const highest = Math.max(...row.cells.filter(isFigure).map(({ value }) => value));
  const hint = row.better === 'higher' ? ' (higher is better)' : '';
  const bars = row.cells.flatMap((cell, i) => {
    if (cell === null) return [];
    const top = TITLE_HEIGHT + i * BAR_PITCH;
    const baseline = top + BAR_HEIGHT - 3;
    const label = `<text y="${baseline}">${escaped(columns[i]!)}</text>`;
    if (!isFigure(cell))
      return [label, `<text x="${labelWidth + 8}" y="${baseline}">${escaped(cell)}</text>`];
    const text = escaped(formatFigure(withoutWorst(cell)));
    const width = Math.max(1, Math.round((longest * cell.value) / (highest || 1)));
    const kind = row.better === undefined || isOurs(columns[i]!) ? 'ours' : 'peer';
    return [
      label,
      `<rect class="${kind}" x="${labelWidth + 8}" y="${top}" ${sizeOf(width, BAR_HEIGHT)} rx="2"/>`,
      `<text x="${labelWidth + width + 14}" y="${baseline}">${text}</text>`,
    ];
  });
  return [`<text class="title" y="14">${escaped(row.label + hint)}</text>`, ...bars];
}

/** An SVG with a panel for each row that asks for a chart. Null if none does. */
export function chartOf({ title, columns, rows }: Table): string | null {
  const charted = rows.filter(({ chart }) => chart);
  if (charted.length === 0) return null;
  const panelHeight = TITLE_HEIGHT + columns.length * BAR_PITCH + PADDING;
  const width = PADDING + Math.min(charted.length, PANELS_PER_LINE) * PANEL_WIDTH;
  const height = PADDING + Math.ceil(charted.length / PANELS_PER_LINE) * panelHeight;
  const panels = charted.flatMap((row, i) => {
    const x = PADDING + (i % PANELS_PER_LINE) * PANEL_WIDTH;
    const y = PADDING + Math.floor(i / PANELS_PER_LINE) * panelHeight;
    return [`<g transform="translate(${x} ${y})">`, ...panelOf(row, columns), '</g>'];
  });
  const viewBox = `viewBox="0 0 ${width} ${height}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${sizeOf(width, height)} ${viewBox} role="img">`,
    `<title>${escaped(title)}</title>`,
    `<style>${STYLE}\n</style>`,
    `<rect class="paper" x="0.5" y="0.5" ${sizeOf(width - 1, height - 1)} rx="6"/>`,
    ...panels,
    '</svg>\n',
  ].join('\n');
}
