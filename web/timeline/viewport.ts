import { useState } from 'preact/hooks';

export type Range = readonly [fromMs: number, toMs: number];

const SPAN_MIN_MS = 1;

/** Moves a range inside the bounds, and shrinks it only if it is longer than they are. */
export function clamped([fromMs, toMs]: Range, [firstMs, lastMs]: Range): Range {
  const spanMs = Math.min(Math.max(toMs - fromMs, SPAN_MIN_MS), lastMs - firstMs);
  const startMs = Math.min(Math.max(fromMs, firstMs), lastMs - spanMs);
  return [startMs, startMs + spanMs];
}

/** Which part of a timeline is shown, and where the cursor is. */
export interface Viewport {
  /** All that can be shown. */
  readonly bounds: Range;
  readonly range: Range;
  readonly cursorMs: number;
  /** Whether the user has left the range and the cursor alone. */
  readonly isUntouched: boolean;
  readonly show: (range: Range) => void;
  /** Moves the cursor, and the range with it if the cursor would leave it. */
  readonly point: (atMs: number) => void;
  /** Shows a range with the cursor in it. */
  readonly focus: (range: Range, atMs: number) => void;
  /** How often `focus` has been called. */
  readonly focusCount: number;
  /** @param factor Above 1 magnifies. */
  readonly zoom: (factor: number, aroundMs?: number) => void;
  readonly pan: (byMs: number) => void;
  readonly reset: () => void;
}

interface Defaults {
  readonly bounds: Range;
  /** The cursor cannot go beyond this, although the bounds may. */
  readonly lastMs: number;
  readonly range: Range;
  readonly cursorMs: number;
}

/** The defaults apply until the user changes something, so they can follow a growing timeline. */
export function useViewport({ bounds, lastMs, ...defaults }: Defaults): Viewport {
  const [chosenRange, setRange] = useState<Range | null>(null);
  const [chosenMs, setCursor] = useState<number | null>(null);
  const [focusCount, setFocusCount] = useState(0);
  const within = (atMs: number): number => Math.min(Math.max(atMs, bounds[0]), lastMs);
  const range = clamped(chosenRange ?? defaults.range, bounds);
  const cursorMs = within(chosenMs ?? defaults.cursorMs);
  const [fromMs, toMs] = range;
  // Wheel and touch events come faster than renders, so each change builds on the one before.
  const change = (next: (range: Range) => Range): void =>
    setRange((before) => clamped(next(clamped(before ?? range, bounds)), bounds));
  const pan = (byMs: number): void => change(([a, b]) => [a + byMs, b + byMs]);
  const isShown = (atMs: number): boolean => atMs >= fromMs && atMs <= toMs;
  return {
    bounds,
    range,
    cursorMs,
    isUntouched: chosenRange === null && chosenMs === null,
    show: setRange,
    pan,
    point: (atMs) => {
      setCursor(within(atMs));
      pan(isShown(within(atMs)) ? 0 : within(atMs) - (fromMs + toMs) / 2);
    },
    focus: (next, atMs) => {
      setRange(next);
      setCursor(atMs);
      setFocusCount(focusCount + 1);
    },
    focusCount,
    zoom: (factor, aroundMs = isShown(cursorMs) ? cursorMs : (fromMs + toMs) / 2) =>
      change(([a, b]) => {
        const by = Math.min(factor, (b - a) / SPAN_MIN_MS);
        return [aroundMs - (aroundMs - a) / by, aroundMs + (b - aroundMs) / by];
      }),
    reset: () => {
      setRange(null);
      setCursor(null);
    },
  };
}
