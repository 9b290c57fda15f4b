import type { JSX } from 'preact';
import { fitted } from './format.ts';
import type { Scale } from './scale.ts';

export interface Span {
  readonly fromMs: number;
  readonly toMs: number | null;
}

/** A span with its place in pixels. */
export interface Placed<T> {
  readonly item: T;
  readonly left: number;
  readonly width: number;
}

/**
 * Places the spans of one row that are in view. One that adds less than a pixel to those before it
 * is left out, so the width of the screen bounds the work of drawing, not the length of the run.
 *
 * @param lastMs Where spans without an end stop.
 */
export function placed<T extends Span>(
  spans: readonly T[],
  x: Scale,
  lastMs: number,
  leastPx = 1.5,
): Placed<T>[] {
  const [first, last] = x.range();
  const result: Placed<T>[] = [];
  for (const item of spans) {
    const from = x(item.fromMs);
    const to = x(Math.min(item.toMs ?? lastMs, lastMs));
    if (to < first || from > last) continue;
    const left = Math.max(from, first);
    const width = Math.max(leastPx, Math.min(to, last) - left);
    const before = result.at(-1);
    const isHidden = before !== undefined && width < 3 && left - before.left < 1;
    if (!isHidden) result.push({ item, left, width });
  }
  return result;
}

interface BarProps {
  readonly at: Placed<unknown>;
  readonly top: number;
  readonly height: number;
  readonly class: string;
  readonly title: string;
  /** Labels, longest first. */
  readonly labels?: readonly string[];
  /** How much of its start another bar covers. */
  readonly coveredPx?: number;
}

export function Bar({ at, top, height, title, labels = [], ...props }: BarProps): JSX.Element {
  const { coveredPx = 0 } = props;
  const roomPx = at.width - coveredPx - 10;
  const label = height < 12 || labels.length === 0 ? '' : fitted(roomPx, ...labels);
  return (
    <g class={props.class}>
      <title>{title}</title>
      <rect x={at.left} y={top} width={at.width} height={height} rx={at.width > 8 ? 3 : 0} />
      {label !== '' && (
        <text x={at.left + coveredPx + 6} y={top + height / 2}>
          {label}
        </text>
      )}
    </g>
  );
}
