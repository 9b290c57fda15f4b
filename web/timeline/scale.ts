/** Maps times to pixels. `d3-scale` would add 27 kB of colours and formats to every report. */
export interface Scale {
  (atMs: number): number;
  invert(px: number): number;
  /** The first and the last pixel. */
  range(): Span;
}

type Span = readonly [number, number];

/** A span without length maps to the middle of the other. */
const mapped = (value: number, [from, to]: Span, [first, last]: Span): number =>
  first + (last - first) * (to === from ? 0.5 : (value - from) / (to - from));

export const linearScale = (timesMs: Span, pixels: Span): Scale =>
  Object.assign((atMs: number) => mapped(atMs, timesMs, pixels), {
    invert: (px: number) => mapped(px, pixels, timesMs),
    range: () => pixels,
  });
