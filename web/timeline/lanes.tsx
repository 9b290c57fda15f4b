import { group } from 'd3-array';
import type { JSX } from 'preact';
import type { Failover, History } from '../../sim/timeline/failovers.ts';
import type { Fault, Tenure, Timeline } from '../../src/admin/page/timeline.ts';
import { cutOffSpans } from '../../sim/timeline/network.ts';
import { duration } from '../../src/common/text/words.ts';
import { type CutSpan, cutSpans } from './cut-spans.ts';
import {
  CHARACTER_PX,
  causesText,
  endingText,
  gapText,
  isUnseen,
  kindOf,
  timeText,
} from './format.ts';
import type { Scale } from './scale.ts';
import { labelOf, shortLabels, tellingParts } from './node-labels.ts';
import { blindSpans } from './moment.ts';
import { Bar, type Placed, type Span, placed } from './spans.tsx';

export interface LaneProps {
  readonly timeline: Timeline;
  readonly history: History;
  readonly x: Scale;
  readonly ticks: readonly number[];
}

const AXIS_PX = 24;
const ROW_PX = 28;
/** The most that the label of a failover takes. */
const LABEL_PX = 180;
/** The characters of a leader's name in a bar that is too short for all of it. */
const BAR_ROOM = 10;
/** With more nodes, lanes are thin, and those in which something happens come first. */
const FEW_NODES = 12;

const headRowsOf = ({ isMembersOnly }: Timeline): readonly string[] =>
  isMembersOnly ? ['Network'] : ['Leader', 'Failover', 'Network'];

export const headHeightOf = (timeline: Timeline): number =>
  AXIS_PX + headRowsOf(timeline).length * ROW_PX + 4;

export const laneHeightOf = ({ nodes }: Timeline): number => (nodes.length > FEW_NODES ? 18 : 28);

/** How many characters fit before the lanes. */
const roomOf = (x: Scale): number => Math.floor((x.range()[0] - 16) / CHARACTER_PX);

/** The rows about the whole cluster: the leader, failovers and cuts. */
export function HeadLanes({ timeline, history, x, ticks }: LaneProps): JSX.Element {
  const { toMs } = timeline;
  const [left, right] = x.range();
  const [rows, headPx] = [headRowsOf(timeline), headHeightOf(timeline)];
  const topOf = (row: number): number => AXIS_PX + row * ROW_PX;
  const classOf = shadesOf(history);
  const tenures = history.tenures.map((tenure) => afterOverlap(tenure, history));
  const short = tellingParts(
    timeline.nodes.map(({ name }) => name),
    BAR_ROOM,
  );
  const cuts = placed(cutSpans(timeline.faults), x, toMs);
  // In a real cluster, most changes of leader are routine. Only trouble gets a failover's mark.
  const isFailover = (change: Failover): boolean =>
    timeline.seenBy === undefined ||
    (kindOf(change) === null ? change.cause !== null : kindOf(change) === 'failover');
  const failovers = placed(history.failovers.filter(isFailover).map(spanOf), x, toMs, 2);
  const roomAfter = (row: readonly Placed<unknown>[], i: number): number =>
    (row[i + 1]?.left ?? right) - row[i]!.left;
  return (
    <>
      {ticks.map((ms) => (
        <line class="grid" x1={x(ms)} x2={x(ms)} y1={AXIS_PX - 4} y2={headPx} key={ms} />
      ))}
      {rows.map((name, row) => (
        <text class="lane-name summary" x={0} y={topOf(row) + ROW_PX / 2} key={name}>
          {name}
        </text>
      ))}
      {placed(timeline.isMembersOnly ? [] : blindSpans(timeline, history), x, toMs).map((at) => (
        <Bar
          at={at}
          top={topOf(0) + 3}
          height={ROW_PX - 6}
          class="blind"
          title="The leader is not known"
          labels={['not known']}
        />
      ))}
      {placed(tenures, x, toMs).map((at) => (
        <Bar
          at={at}
          top={topOf(0) + 3}
          height={ROW_PX - 6}
          class={classOf(at.item.tenure)}
          title={titleOf(at.item.tenure, timeline)}
          labels={[at.item.tenure.node, short.get(at.item.tenure.node)!]}
        />
      ))}
      {placed(history.overlaps, x, toMs, 4).map((at) => (
        <Bar
          at={at}
          top={topOf(0) + 3}
          height={ROW_PX - 6}
          class="overlap"
          title={`${at.item.nodes.join(' and ')} both lead`}
          labels={[`${at.item.nodes.join(' and ')} both lead`, at.item.nodes.join(' + ')]}
        />
      ))}
      {failovers.map((at, i) => (
        <FailoverMark
          at={at}
          x={x}
          middle={topOf(1) + ROW_PX / 2}
          roomPx={roomAfter(failovers, i) - at.width}
          roomBeforePx={
            at.left - (i === 0 ? left : failovers[i - 1]!.left + failovers[i - 1]!.width + LABEL_PX)
          }
        />
      ))}
      {cuts.map((at) => (
        <Bar
          at={at}
          top={topOf(rows.length - 1) + 3}
          height={ROW_PX - 6}
          class={`fault kind-${at.item.cuts.some(isCut) ? 'cut' : 'degraded'}`}
          title={causesText(at.item.cuts)}
          labels={cutLabels(at.item)}
        />
      ))}
      <line class="rule" x1={0} x2={right} y1={headPx - 0.5} y2={headPx - 0.5} />
    </>
  );
}

const isCut = ({ kind }: Fault): boolean => kind === 'cut';

function cutLabels({ cuts }: CutSpan): string[] {
  const text = causesText(cuts);
  const hard = cuts.filter(isCut);
  if (cuts.length === 1)
    return [text, hard.length === 1 ? text.replace(/ from .*/, '') : 'delay or loss'];
  const count = `${cuts.length} ${hard.length === cuts.length ? 'cuts' : 'faults'}`;
  return hard.length === 1 ? [text, hard[0]!.text, count] : [text, count];
}

type FailoverSpan = Failover & { readonly fromMs: number; readonly toMs: number };

const spanOf = (failover: Failover): FailoverSpan => ({
  ...failover,
  fromMs: failover.startMs,
  toMs: failover.to.fromMs - Math.min(0, failover.marginMs ?? 0),
});

export function marginText(marginMs: number): string {
  return marginMs < 0 ? `overlap ${duration(-marginMs)}` : `margin ${duration(marginMs)}`;
}

interface MarkProps {
  readonly at: Placed<FailoverSpan>;
  readonly x: Scale;
  readonly middle: number;
  readonly roomPx: number;
  readonly roomBeforePx: number;
}

/** A thin line for the whole failover, and a thick one for its margin. */
function FailoverMark({ at, x, middle, roomPx, roomBeforePx }: MarkProps): JSX.Element {
  const { lengthMs, marginMs, from, to } = at.item;
  const length = isUnseen(at.item) ? '' : gapText(at.item);
  const isOverlap = marginMs !== null && marginMs < 0;
  const margin = marginMs === null ? '' : marginText(marginMs);
  const whole = [lengthMs === 0 && isOverlap ? '' : length, margin].filter(Boolean).join(' · ');
  const right = at.left + at.width;
  const marginLeft = Math.max(at.left, x(to.fromMs - Math.max(0, marginMs ?? 0)));
  const fits = (text: string, px: number): boolean => text.length * CHARACTER_PX < px - 12;
  const isBefore = !fits(whole, roomPx) && fits(whole, roomBeforePx);
  const label = isBefore ? whole : [whole, length].find((text) => fits(text, roomPx));
  return (
    <g class={`failover${isOverlap ? ' unsafe' : ''}`}>
      <title>{`${from.node} to ${to.node}: ${whole}`}</title>
      <path d={`M${at.left} ${middle - 5}v10m0-5H${right}m0-5v10`} />
      {marginLeft < right && (
        <rect x={marginLeft} y={middle - 3} width={right - marginLeft} height={6} />
      )}
      {label !== undefined && (
        <text x={isBefore ? at.left - 6 : right + 6} y={middle} class={isBefore ? 'before' : ''}>
          {label}
        </text>
      )}
    </g>
  );
}

/** A lane for each node, with its tenures and its faults. */
export function NodeLanes({ timeline, history, x, ticks }: LaneProps): JSX.Element {
  const { toMs } = timeline;
  const [left, right] = x.range();
  const lanePx = laneHeightOf(timeline);
  const heightPx = lanePx * timeline.nodes.length;
  const tenures = group(history.tenures, ({ node }) => node);
  const byNode = <T,>(items: readonly Placed<T & { nodes: readonly string[] }>[]) =>
    group(
      items.flatMap((at) => at.item.nodes.map((node) => ({ node, at }))),
      ({ node }) => node,
    );
  // A cut shows in the lanes of the nodes that it has cut off, and not at both ends of each link.
  const ofNodes = [
    ...cutOffSpans(timeline),
    ...timeline.faults.filter((fault) => !isCut(fault)),
  ].sort((a, b) => a.fromMs - b.fromMs);
  const shown = [...group(ofNodes, ({ nodes }) => nodes.join()).values()].flatMap((same) =>
    placed(same, x, toMs, 2),
  );
  const faults = byNode(shown);
  const overlaps = byNode(placed(history.overlaps, x, toMs, 4));
  const harmed = new Set(ofNodes.flatMap(({ kind, nodes }) => (kind === 'clock' ? [] : nodes)));
  const rankOf = (name: string): number => (tenures.has(name) ? 0 : harmed.has(name) ? 1 : 2);
  const nodes =
    timeline.nodes.length > FEW_NODES
      ? timeline.nodes.toSorted((a, b) => rankOf(a.name) - rankOf(b.name))
      : timeline.nodes;
  const classOf = shadesOf(history);
  const labels = shortLabels(timeline.nodes, roomOf(x));
  const inset = lanePx > 20 ? 5 : 2;
  return (
    <>
      {ticks.map((ms) => (
        <line class="grid" x1={x(ms)} x2={x(ms)} y1={0} y2={heightPx} key={ms} />
      ))}
      {placed(cutSpans(timeline.faults.filter(isCut)), x, toMs, 2).map((at) => (
        <rect class="band" x={at.left} width={at.width} y={0} height={heightPx} />
      ))}
      {nodes.map((node, row) => {
        const { name, isVoter } = node;
        const own = (faults.get(name) ?? []).map(({ at }) => at);
        const led = placed(tenures.get(name) ?? [], x, toMs);
        const faultBar = (at: Placed<Fault>): JSX.Element => {
          const { kind, text } = at.item;
          const isStrip = ['clock', 'disk', 'degraded'].includes(kind) && at.width > 2;
          const above = led.find(({ left, width }) => left <= at.left && at.left < left + width);
          const coveredPx = above === undefined ? 0 : above.left + above.width - at.left;
          const isCrowded = [...led, ...own].some(
            (other) => other !== at && other !== above && overlapsLabel(other, at, coveredPx),
          );
          return (
            <Bar
              at={at}
              top={isStrip ? (kind === 'clock' ? lanePx - 3 : 1) : 1}
              height={isStrip ? 2 : lanePx - 2}
              class={`fault kind-${kind}${isStrip ? ' strip' : at.width <= 2 ? ' solid' : ''}`}
              title={text}
              labels={isCut(at.item) || isCrowded ? [] : [text, SHORT[kind]]}
              coveredPx={coveredPx}
            />
          );
        };
        return (
          <g class="lane" transform={`translate(0 ${row * lanePx})`} key={name}>
            <line class="grid" x1={left} x2={right} y1={lanePx - 0.5} y2={lanePx - 0.5} />
            <circle class={isVoter ? 'vote' : 'no-vote'} cx={4} cy={lanePx / 2} r={3} />
            <text class="lane-name" x={13} y={lanePx / 2}>
              <title>{`${labelOf(node)}${isVoter ? ', a voter' : ''}`}</title>
              {labels.get(name)}
            </text>
            {own.map(faultBar)}
            {led.map((at) => (
              <Bar
                at={at}
                top={inset}
                height={lanePx - 2 * inset}
                class={classOf(at.item)}
                title={titleOf(at.item, timeline)}
                labels={termLabels(at.item.term, at.width)}
              />
            ))}
            {overlaps.get(name)?.map(({ at }) => (
              <Bar
                at={at}
                top={inset}
                height={lanePx - 2 * inset}
                class="overlap"
                title="two leaders"
              />
            ))}
          </g>
        );
      })}
    </>
  );
}

const SHORT: Readonly<Record<Fault['kind'], string>> = {
  cut: 'cut',
  degraded: 'bad link',
  down: 'down',
  paused: 'paused',
  slow: 'slow',
  disk: 'disk',
  clock: 'clock',
  waiting: 'waits',
  job: 'late job',
  late: 'late job',
  other: '',
};

/** Whether another bar with a label of its own lies where the label of `at` would begin. */
function overlapsLabel(
  other: Placed<Fault | Tenure>,
  at: Placed<Fault>,
  coveredPx: number,
): boolean {
  const hasLabel = !('kind' in other.item) || ['down', 'paused'].includes(other.item.kind);
  const from = at.left + coveredPx;
  const to = Math.min(at.left + at.width, from + at.item.text.length * CHARACTER_PX);
  return hasLabel && other.left < to - 1 && other.left + other.width > from + 6;
}

/** Terms begin at the clock, so they are long, and only their last digits differ. */
function termLabels(term: number, widthPx: number): string[] {
  if (term === 0) return []; // the naive lease has no terms
  const short = term < 10_000 ? String(term) : `…${String(term).slice(-3)}`;
  return widthPx < 10 + short.length * CHARACTER_PX ? [] : [`term ${term}`, `term ${short}`, short];
}

/** Successive tenures get different shades, so that they stay apart however short the gap is. */
function shadesOf({ tenures }: History): (tenure: Tenure) => string {
  const odd = new Set(tenures.filter((_, i) => i % 2 === 1));
  return (tenure) => (odd.has(tenure) ? 'tenure odd' : 'tenure');
}

/** Leaves out the start of a tenure that an overlap covers, so that its label stays visible. */
function afterOverlap(tenure: Tenure, { overlaps }: History): Span & { readonly tenure: Tenure } {
  const covering = overlaps.find(({ fromMs }) => fromMs === tenure.fromMs);
  return { tenure, fromMs: covering?.toMs ?? tenure.fromMs, toMs: tenure.toMs };
}

function titleOf({ node, term, fromMs, toMs, reason }: Tenure, { clock }: Timeline): string {
  const end = toMs === null ? '' : ` to ${timeText(toMs, clock)}`;
  const why = reason === undefined ? '' : `: ${endingText(reason)}`;
  return `${node} leads${term === 0 ? '' : ` in term ${term}`} from ${timeText(fromMs, clock)}${end}${why}`;
}
