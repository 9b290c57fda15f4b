import { useRef } from 'preact/hooks';
import type { Scale } from './scale.ts';
import type { Viewport } from './viewport.ts';

interface Handlers {
  readonly onPointerDown: (event: PointerEvent) => void;
  readonly onPointerMove: (event: PointerEvent) => void;
  readonly onPointerUp: (event: PointerEvent) => void;
  readonly onPointerCancel: (event: PointerEvent) => void;
  readonly onWheel: (event: WheelEvent) => void;
  readonly onDblClick: (event: MouseEvent) => void;
}

/** The position of an event within the element that handles it. */
export const xOf = (event: MouseEvent): number =>
  event.clientX - (event.currentTarget as Element).getBoundingClientRect().left;

/**
 * One pointer moves the cursor, or pans with Shift. Two fingers pinch and pan. The wheel zooms
 * with Ctrl, which is also how a touchpad reports a pinch; otherwise it scrolls the page.
 */
export function useGestures(viewport: Viewport, x: Scale): Handlers {
  const pointers = useRef(new Map<number, number>()).current;
  const msPerPx = x.invert(1) - x.invert(0);
  const pointAt = (px: number): void => {
    const [left, right] = x.range();
    viewport.point(x.invert(Math.min(Math.max(px, left), right)));
  };
  const release = (event: PointerEvent): void => void pointers.delete(event.pointerId);
  return {
    onPointerDown: (event) => {
      if (event.button !== 0) return;
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      pointers.set(event.pointerId, xOf(event));
      if (pointers.size === 1 && !event.shiftKey) pointAt(xOf(event));
    },
    onPointerMove: (event) => {
      const before = pointers.get(event.pointerId);
      if (before === undefined) return;
      const now = xOf(event);
      pointers.set(event.pointerId, now);
      const other = [...pointers].find(([id]) => id !== event.pointerId)?.[1];
      if (other !== undefined) {
        const apart = (px: number): number => Math.max(20, Math.abs(px - other));
        viewport.zoom(apart(now) / apart(before), x.invert(other));
      } else if (event.shiftKey) viewport.pan((before - now) * msPerPx);
      else pointAt(now);
    },
    onPointerUp: release,
    onPointerCancel: release,
    onWheel: (event) => {
      const isSideways = event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
      if (event.ctrlKey || event.metaKey)
        viewport.zoom(2 ** Math.max(-1, Math.min(1, -event.deltaY / 120)), x.invert(xOf(event)));
      else if (isSideways) viewport.pan((event.deltaX || event.deltaY) * msPerPx);
      else return;
      event.preventDefault();
    },
    onDblClick: (event) => viewport.zoom(3, x.invert(xOf(event))),
  };
}

/** @param stopsMs The moments at which something changed, in order. */
export function handleKey(
  event: KeyboardEvent,
  viewport: Viewport,
  stopsMs: () => readonly number[],
): void {
  const { range, bounds, cursorMs, point, zoom, pan, show } = viewport;
  const spanMs = range[1] - range[0];
  const sideways = (by: number): void =>
    event.shiftKey ? pan((by * spanMs) / 5) : point(cursorMs + (by * spanMs) / 100);
  const next = (): void => point(stopsMs().find((atMs) => atMs > cursorMs) ?? Infinity);
  const previous = (): void => point(stopsMs().findLast((atMs) => atMs < cursorMs) ?? -Infinity);
  const actions: Readonly<Record<string, () => void>> = {
    ArrowLeft: () => sideways(-1),
    ArrowRight: () => sideways(1),
    PageDown: next,
    n: next,
    PageUp: previous,
    p: previous,
    Home: () => point(-Infinity),
    End: () => point(Infinity),
    '+': () => zoom(2),
    '=': () => zoom(2),
    '-': () => zoom(0.5),
    '0': () => show(bounds),
  };
  const action = actions[event.key];
  if (action === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
}
