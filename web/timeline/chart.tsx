import { max, ticks as roundNumbers } from 'd3-array';
import { timeTicks } from 'd3-time';
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import type { History } from '../../sim/timeline/failovers.ts';
import type { Timeline } from '../../src/admin/page/timeline.ts';
import { dayText } from '../shell/text.ts';
import { useWidth } from '../shell/use-width.ts';
import { CHARACTER_PX, timeText } from './format.ts';
import { handleKey, useGestures, xOf } from './gestures.ts';
import { type Scale, linearScale } from './scale.ts';
import { HeadLanes, NodeLanes, headHeightOf, laneHeightOf } from './lanes.tsx';
import { labelOf } from './node-labels.ts';
import { placed } from './spans.tsx';
import type { Viewport } from './viewport.ts';

interface ChartProps {
  readonly timeline: Timeline;
  readonly history: History;
  readonly viewport: Viewport;
  /** What a screen reader says of the moment at the cursor. */
  readonly summary: string;
}

const TICK_PX = 95;

/** The lanes, the cursor over them, and a strip with the whole timeline. */
export function Chart({ timeline, history, viewport, summary }: ChartProps): JSX.Element {
  const scroller = useRef<HTMLDivElement>(null);
  const width = useWidth(scroller);
  const { range, bounds, cursorMs } = viewport;
  // The list that asks for a closer look may be a screen away.
  useEffect(() => {
    if (viewport.focusCount > 0) scroller.current!.scrollIntoView({ block: 'center' });
  }, [viewport.focusCount]);
  const longest = max(timeline.nodes, (node) => labelOf(node).length) ?? 0;
  const left = Math.max(60, Math.min(longest * CHARACTER_PX + 24, width / 3, 220));
  const right = Math.max(left + 1, width - 2);
  const x = linearScale(range, [left, right]);
  const heightPx = laneHeightOf(timeline) * timeline.nodes.length;
  // Moving the cursor leaves the lanes as they are.
  const { ticks, head, lanes } = useMemo(() => {
    const count = Math.max(2, (right - left) / TICK_PX);
    // Times of day step from 1 s to 5 s, so there can be twice as many ticks as were asked for.
    const ticks =
      timeline.clock === 'run'
        ? roundNumbers(range[0], range[1], count)
        : timeTicks(new Date(range[0]), new Date(range[1]), 0.7 * count).map(Number);
    const props = { timeline, history, x, ticks };
    return { ticks, head: <HeadLanes {...props} />, lanes: <NodeLanes {...props} /> };
  }, [timeline, history, range[0], range[1], left, right]);
  const stopsMs = (): number[] =>
    [...history.tenures, ...timeline.faults]
      .flatMap(({ fromMs, toMs }) => (toMs === null ? [fromMs] : [fromMs, toMs]))
      .sort((a, b) => a - b);
  const isShown = (atMs: number): boolean => atMs >= range[0] && atMs <= range[1];
  const flags = timeline.notes.filter(({ flag, atMs }) => flag !== undefined && isShown(atMs));
  const lines = (top: number, bottom: number): JSX.Element => (
    <>
      {flags.map(({ atMs, flag, text }) => (
        <line class={`flag ${flag}`} x1={x(atMs)} x2={x(atMs)} y1={top} y2={bottom}>
          <title>{text}</title>
        </line>
      ))}
      {isShown(cursorMs) && (
        <line class="cursor" x1={x(cursorMs)} x2={x(cursorMs)} y1={top} y2={bottom} />
      )}
    </>
  );
  const time = timeText(cursorMs, timeline.clock);
  const pillPx = time.length * CHARACTER_PX + 12;
  const pillLeft = Math.min(x(cursorMs) - pillPx / 2, width - pillPx);
  const tickLabels = ticks.map((ms) => {
    const tick = timeText(ms, timeline.clock, (ticks[1] ?? ms + 1) - ticks[0]!);
    const text = tick === '00:00:00' ? dayText(ms) : tick;
    const halfPx = (text.length * CHARACTER_PX) / 2;
    const isCovered =
      isShown(cursorMs) && Math.abs(x(ms) - pillLeft - pillPx / 2) < pillPx / 2 + halfPx;
    return (
      !isCovered &&
      x(ms) + halfPx < width && (
        <text class="tick-label" x={x(ms)} y={10} key={ms}>
          {text}
        </text>
      )
    );
  });
  return (
    <div class="chart">
      <div
        class="lanes"
        ref={scroller}
        role="slider"
        tabIndex={0}
        aria-label="Time cursor"
        aria-valuemin={bounds[0]}
        aria-valuemax={timeline.toMs}
        aria-valuenow={cursorMs}
        aria-valuetext={`${time}: ${summary}`}
        onKeyDown={(event) => handleKey(event, viewport, stopsMs)}
      >
        <div {...useGestures(viewport, x)}>
          <svg class="head" width={width} height={headHeightOf(timeline)} aria-hidden="true">
            {width > 0 && head}
            {tickLabels}
            {lines(20, headHeightOf(timeline))}
            {isShown(cursorMs) && (
              <g class="cursor-time" transform={`translate(${pillLeft} 0)`}>
                <rect width={pillPx} height={20} rx={10} />
                <text x={pillPx / 2} y={10}>
                  {time}
                </text>
              </g>
            )}
          </svg>
          <svg width={width} height={heightPx} aria-hidden="true">
            {width > 0 && lanes}
            {lines(0, heightPx)}
          </svg>
        </div>
      </div>
      <Overview {...{ timeline, history, viewport }} x={linearScale(bounds, [left, right])} />
    </div>
  );
}

const OVERVIEW_PX = 24;

/** The whole timeline in small. Dragging on it moves the part that the lanes show. */
function Overview(props: Omit<ChartProps, 'summary'> & { readonly x: Scale }): JSX.Element {
  const { timeline, history, viewport, x } = props;
  const [fromMs, toMs] = viewport.range;
  const [left, right] = x.range();
  const centre = (event: PointerEvent): void => {
    const atMs = x.invert(xOf(event));
    viewport.show([atMs - (toMs - fromMs) / 2, atMs + (toMs - fromMs) / 2]);
  };
  const path = (spans: Parameters<typeof placed>[0], top: number, height: number): string =>
    placed(spans, x, timeline.toMs)
      .map((at) => `M${at.left} ${top}h${at.width}v${height}h${-at.width}z`)
      .join('');
  const faults = timeline.faults.filter(({ kind }) => kind !== 'waiting' && kind !== 'clock');
  return (
    <svg
      class="overview"
      width={right + 2}
      height={OVERVIEW_PX}
      aria-hidden="true"
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId);
        centre(event);
      }}
      onPointerMove={(event) => event.buttons === 1 && centre(event)}
    >
      <text class="lane-name summary" y={OVERVIEW_PX / 2}>
        All
      </text>
      <rect class="track" x={left} width={right - left} y={2} height={OVERVIEW_PX - 4} rx={5} />
      <path class="led" d={path(history.tenures, 7, 5)} />
      <path class="harmed" d={path(faults, 14, 3)} />
      <path class="shared" d={path(history.overlaps, 4, 16)} />
      <rect
        class="window"
        x={x(fromMs)}
        width={Math.max(4, x(toMs) - x(fromMs))}
        y={2}
        height={OVERVIEW_PX - 4}
        rx={5}
      />
    </svg>
  );
}
