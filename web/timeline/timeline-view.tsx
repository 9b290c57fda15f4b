import { greatest } from 'd3-array';
import { ArrowRightToLine, Maximize2, ZoomIn, ZoomOut } from 'lucide-preact';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { type History, historiesOf } from '../../sim/timeline/failovers.ts';
import { cutOffSpans } from '../../sim/timeline/network.ts';
import type { Fault, Timeline } from '../../src/admin/page/timeline.ts';
import { Button, Card } from '../shell/widgets.tsx';
import { Chart } from './chart.tsx';
import { ElectionPicker } from './election-picker.tsx';
import { EventList, FailoverList } from './lists.tsx';
import { LeaderCard, SightingsCard, headlineOf } from './moment-cards.tsx';
import { momentAt } from './moment.ts';
import { NetworkCard } from './network-card.tsx';
import { type Range, type Viewport, useViewport } from './viewport.ts';

interface TimelineProps {
  /** Pass a new object whenever something has changed. */
  readonly timeline: Timeline;
  readonly title?: string;
  /** Whether the timeline grows. The view then follows its end until the user moves it. */
  readonly follow?: boolean;
  /** How much of a growing timeline is shown. */
  readonly windowMs?: number;
  /** Shown beside the lanes on a wide screen, and above them on a narrow one. */
  readonly aside?: ComponentChildren;
  /** On a phone, all but the lanes and the leader is folded, because the view has more above. */
  readonly isSecondary?: boolean;
  /** More of the past is on its way, so the election to open on is not certain yet. */
  readonly isLoading?: boolean;
  /** Small print below the lanes. */
  readonly note?: string | undefined;
}

/** No cold start takes so long. */
const LONG_WAIT_LEASES = 5;
const NO_ELECTION: History = { election: '', tenures: [], failovers: [], overlaps: [] };

/** A timeline with a cursor, what held at the cursor, and the lists of failovers and events. */
export function TimelineView(props: TimelineProps): JSX.Element {
  const {
    timeline: whole,
    title = 'Timeline',
    follow = false,
    windowMs = 60_000,
    isLoading = false,
    aside,
    note,
  } = props;
  const histories = useMemo(() => historiesOf(whole), [whole]);
  const [chosen, choose] = useState<string | null>(null);
  const first = useMemo(() => mostTelling(histories, whole), [histories]);
  const history = histories.find(({ election }) => election === chosen) ?? first;
  // A view that follows a cluster must not change its election with each failover.
  const stays = whole.clock === 'wall' && !isLoading && history.tenures.length > 0;
  useEffect(() => {
    if (stays) choose((now) => (now === chosen ? history.election : now));
  }, [stays, history.election]);
  const timeline = useMemo(() => partFor(history, whole), [whole, history]);
  const viewport = useViewport({
    lastMs: timeline.toMs,
    ...(follow ? following(timeline, windowMs) : overviewOf(timeline, history)),
  });
  const { cursorMs } = viewport;
  const moment = useMemo(
    () => momentAt(timeline, history, cursorMs),
    [history, timeline, cursorMs],
  );
  const [isFolded, setFolded] = useState(
    () => props.isSecondary === true && matchMedia('(max-width: 600px)').matches,
  );
  const at = { timeline, history, moment };
  const picker = (label?: string): JSX.Element | false =>
    histories.length > 1 && (
      <ElectionPicker
        histories={histories}
        noun={whole.seenBy === undefined ? 'failover' : 'change'}
        {...(label !== undefined && { label })}
        chosen={history.election}
        onChoose={choose}
      />
    );
  const controls = (
    <>
      {histories.length === 1 && timeline.seenBy !== undefined && (
        <span class="muted">{history.election}</span>
      )}
      {picker()}
      {follow && !viewport.isUntouched && (
        <Button icon={ArrowRightToLine} onClick={viewport.reset}>
          Back to now
        </Button>
      )}
      <ZoomButtons viewport={viewport} />
    </>
  );
  const chart = (
    <Card title={title} actions={controls}>
      <Chart {...{ timeline, history, viewport }} summary={headlineOf(at)[1]} />
      <Legend timeline={timeline} history={history} />
      {note !== undefined && <p class="small-print">{note}</p>}
    </Card>
  );
  // The playground has its own map beside the lanes.
  const showsNetwork =
    aside === undefined && timeline.clock === 'run' && timeline.faults.some(isOfLinks);
  const cards = (
    <>
      <LeaderCard {...at} />
      {!isFolded && timeline.sightings.length > 0 && <SightingsCard {...at} />}
    </>
  );
  const main = (
    <>
      {chart}
      <div class="columns">
        {showsNetwork ? <div class="stack beside-network">{cards}</div> : cards}
        {showsNetwork && <NetworkCard {...at} />}
      </div>
    </>
  );
  return (
    <>
      {aside === undefined ? (
        main
      ) : (
        <div class="with-aside">
          {aside}
          <div class="stack">{main}</div>
        </div>
      )}
      {isFolded ? (
        <Button onClick={() => setFolded(false)}>
          {timeline.isMembersOnly ? 'Show events' : 'Show changes of leader and events'}
        </Button>
      ) : (
        <div class="columns">
          {!timeline.isMembersOnly && (!isLoading || history.failovers.length > 0) && (
            <FailoverList {...{ timeline, history, viewport }} picker={picker('Whose changes')} />
          )}
          <EventList timeline={timeline} viewport={viewport} />
        </div>
      )}
    </>
  );
}

/** Leaves out what the jobs of other elections did. Leaders that are long gone get a lane. */
function partFor({ election, tenures }: History, timeline: Timeline): Timeline {
  const belongs = (one: { readonly election?: string }): boolean =>
    (one.election ?? election) === election;
  const gone = new Set(tenures.map(({ node }) => node));
  for (const { name } of timeline.nodes) gone.delete(name);
  return {
    ...timeline,
    nodes: [...timeline.nodes, ...[...gone].map((name) => ({ name, isVoter: false }))],
    faults: timeline.faults.filter(belongs),
    notes: timeline.notes.filter(belongs),
  };
}

const isOfLinks = ({ links }: Fault): boolean => links !== undefined;

const problemOf = ({ notes }: Timeline): Timeline['notes'][number] | undefined =>
  notes.find(({ flag }) => flag === 'problem');

/** The election to show first: one that went wrong, or else one with a failover or a leader. */
function mostTelling(histories: readonly History[], timeline: Timeline): History {
  const problem = problemOf(timeline);
  return (
    histories.find(({ overlaps }) => overlaps.length > 0) ??
    histories.find(
      ({ election }) => problem?.election === election || problem?.text.includes(`'${election}'`),
    ) ??
    (timeline.clock === 'run'
      ? histories.find(({ failovers }) => failovers.length > 0)
      : lastChanged(histories)) ??
    histories.find(({ tenures }) => tenures.length > 0) ??
    histories[0] ??
    NO_ELECTION
  );
}

/** Schedules move all the time, so their routine counts only if nothing else has changed. */
function lastChanged(histories: readonly History[]): History | undefined {
  const all = histories.flatMap((history) => history.failovers.map((one) => ({ history, ...one })));
  const notable = all.filter(({ from }) => from.reason !== 'routine');
  return greatest(notable.length > 0 ? notable : all, ({ to }) => to.fromMs)?.history;
}

interface Framing {
  readonly bounds: Range;
  readonly range: Range;
  readonly cursorMs: number;
}

function following({ fromMs, toMs }: Timeline, windowMs: number): Framing {
  const endMs = Math.max(toMs + windowMs / 25, fromMs + windowMs);
  return { bounds: [fromMs, endMs], range: [endMs - windowMs, endMs], cursorMs: toMs };
}

/** A problem is shown from close by. Otherwise the cursor is where nobody leads, or links are bad. */
function overviewOf(timeline: Timeline, { failovers, tenures }: History): Framing {
  const { fromMs, toMs, leaseMs } = timeline;
  const problemMs = problemOf(timeline)?.atMs;
  if (problemMs !== undefined) {
    const range: Range = [problemMs - 4 * leaseMs, problemMs + leaseMs];
    return { bounds: [fromMs, Math.max(toMs, range[1])], range, cursorMs: problemMs };
  }
  const bounds: Range = [fromMs, Math.max(toMs, fromMs + 1)];
  const [failover] = failovers;
  const waitMs = (tenures[0]?.fromMs ?? toMs) - fromMs;
  const bad = timeline.faults.find(isOfLinks);
  const badMs = bad === undefined ? toMs : (bad.fromMs + (bad.toMs ?? toMs)) / 2;
  const calmMs = waitMs > LONG_WAIT_LEASES * leaseMs ? fromMs + waitMs / 2 : badMs;
  const cursorMs = failover ? failover.to.fromMs - (failover.marginMs ?? 0) / 2 : calmMs;
  return { bounds, range: bounds, cursorMs };
}

function ZoomButtons({ viewport }: { readonly viewport: Viewport }): JSX.Element {
  return (
    <div class="row">
      <Button icon={ZoomOut} label="Zoom out" onClick={() => viewport.zoom(0.5)} />
      <Button icon={ZoomIn} label="Zoom in" onClick={() => viewport.zoom(2)} />
      <Button icon={Maximize2} label="Show all" onClick={() => viewport.show(viewport.bounds)} />
    </div>
  );
}

const KIND_NAMES: Readonly<Record<Fault['kind'], string>> = {
  cut: 'cut off',
  degraded: 'delay or loss',
  down: 'down',
  paused: 'paused',
  slow: 'slow',
  disk: 'disk fault',
  clock: 'clock fault',
  waiting: 'not voting yet',
  job: 'late job that did harm',
  late: 'late job, harmless',
  other: 'other',
};

function Legend({ timeline, history }: Pick<TimelineProps, 'timeline'> & { history: History }) {
  const kinds = new Set(timeline.faults.map(({ kind }) => kind));
  const names = { ...KIND_NAMES, ...(cutOffSpans(timeline).length === 0 && { cut: 'links down' }) };
  const has = (flag: string): boolean => timeline.notes.some((note) => note.flag === flag);
  const key = (look: string, name: string): JSX.Element => (
    <span class="key" key={look}>
      <span class={`swatch ${look}`} /> {name}
    </span>
  );
  return (
    <div class="row legend">
      <div class="row keys">
        {timeline.nodes.some(({ isVoter }) => isVoter) && key('voter', 'voter')}
        {!timeline.isMembersOnly && key('leads', 'leads')}
        {history.overlaps.length > 0 && key('two-lead', 'two leaders')}
        {[...kinds].map((kind) => key(`kind-${kind}`, names[kind]))}
        {has('phase') && key('phase', 'faults end')}
        {has('problem') && key('problem', 'violation')}
      </div>
      <span class="key hints">
        Drag or <kbd>←</kbd> <kbd>→</kbd> cursor · <kbd>n</kbd> <kbd>p</kbd> next, previous change ·{' '}
        <kbd>Ctrl</kbd> + wheel zooms
      </span>
    </div>
  );
}
