import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { namesText } from '../../sim/timeline/words.ts';
import type { Present } from '../../src/admin/page/live-data.ts';
import type { PageData } from '../../src/admin/page/page-data.ts';
import type { Timeline } from '../../src/admin/page/timeline.ts';
import { Shell } from '../shell/shell.tsx';
import { Badge, Banner, type Tone } from '../shell/widgets.tsx';
import { zonedText } from '../timeline/format.ts';
import { TimelineView } from '../timeline/timeline-view.tsx';
import { DemoControls } from './demo-controls.tsx';
import { HistoryCard } from './history-card.tsx';
import { timelineWithItems } from './item-names.ts';
import { withPast } from './past.ts';
import { StatusCards, sentence } from './status-cards.tsx';
import { type Live, useLive } from './use-live.ts';
import { useItemNames, usePast } from './use-past.ts';
import { type Setback, type Verdict, setbackSince, verdictOf } from './verdict.ts';

type Source = Extract<PageData, { view: 'live' }>;

interface Shown extends Live {
  readonly setback: Setback | null;
  readonly isStale: boolean;
}

export function LiveView({ source }: { readonly source: Source }): JSX.Element {
  const isDemo = source.source === 'demo';
  const live = useLive(isDemo ? 200 : 1_000);
  const { data, status, isLost, isOld, isBeforeLoss } = live;
  const setback = status && data && setbackSince(status, data.present);
  // Until the first timeline has come, nothing tells whether the report still holds.
  const shown = { ...live, setback, isStale: isBeforeLoss || isOld || data === null };
  const last = status && verdictOf(status, setback);
  const isAsking = !isDemo && status === null;
  const [tone, word]: [Tone, string] = isLost
    ? ['bad', 'Disconnected']
    : data === null
      ? ['plain', 'Connecting']
      : isAsking
        ? ['plain', 'Asking']
        : ['good', 'Live'];
  const connection = (
    <span data-testid="connection">
      <Badge tone={tone}>{word}</Badge>
    </span>
  );
  const name = source.source === 'agent' ? source.node : undefined;
  return (
    <Shell view={isDemo ? 'demo' : 'live'} {...(name && { subject: name })} actions={connection}>
      {source.source === 'agent' ? (
        <div>
          <p class="muted">As the node {source.node} sees it</p>
          <h1>Cluster {source.cluster}</h1>
        </div>
      ) : (
        <div>
          <p class="muted">Real processes on this machine</p>
          <h1>Break the cluster, and watch it fail over</h1>
        </div>
      )}
      {isLost ? (
        <div class="lost">
          <Banner tone="bad">
            <b>
              {isDemo
                ? 'The demo has ended, or does not answer.'
                : `The node ${name} does not answer.`}
            </b>{' '}
            {data !== null && `This is the state at ${zonedText(data.nowMs, 'wall', 1_000)}. `}
            {!isDemo && `${oldText(last)}This page keeps trying to reconnect.`}
          </Banner>
        </div>
      ) : isBeforeLoss ? (
        <div class="lost">
          <Banner tone="plain">
            <b>Waiting for a new report.</b> The connection is back, but the tables below are from{' '}
            {zonedText(status!.at, 'wall', 1_000)}.
          </Banner>
        </div>
      ) : (
        isOld && (
          <div class="lost">
            <Banner tone={last!.tone === 'bad' ? 'bad' : 'warn'}>
              <b>The status is out of date.</b> The last report is from{' '}
              {zonedText(status!.at, 'wall', 1_000)}, and no new one has arrived since.{' '}
              {oldText(last)}This page keeps asking.
            </Banner>
          </div>
        )
      )}
      <div class={`live${isLost ? ' stale' : ''}`}>
        {isDemo ? <Demo {...shown} /> : <Agent {...shown} name={name!} />}
      </div>
    </Shell>
  );
}

/** A good verdict comes without its summary, which would say that a machine may fail. */
function oldText(verdict: Verdict | null): string {
  if (verdict === null) return '';
  const { tone, states, text } = verdict;
  const quoted = states.map((state) => `“${state}”`).join(' and ');
  return `The last verdict, which is old, was ${sentence(tone === 'good' ? quoted : `${quoted} (${text})`)} `;
}

function Agent(props: Shown & { readonly name: string }): JSX.Element {
  const { data, status, firstReport, setback, isLost, isStale, name } = props;
  const { past, hasFailed } = usePast(status);
  const items = useItemNames(status, data?.timeline);
  const isMembersOnly = status?.isMembersOnly === true;
  const timeline = useMemo(() => {
    const whole = data && withPast(timelineWithItems(data.timeline, items), past?.entries ?? []);
    // An agent lists its default election even where nobody can stand for it.
    return whole && isMembersOnly ? { ...whole, elections: [], isMembersOnly } : whole;
  }, [data, past, items, isMembersOnly]);
  return (
    <>
      {status !== null && <StatusCards {...{ status, setback, isStale }} />}
      {status === null && !isLost && (
        <Asking isLate={firstReport === 'late'} present={data?.present} />
      )}
      {status !== null && past === null && !hasFailed && !isLost && (
        <p class="muted">Reading the history…</p>
      )}
      {hasFailed && !isLost && (
        <Banner tone="warn">The history could not be read. This page keeps trying.</Banner>
      )}
      {past !== null && past.missing.length > 0 && !isMembersOnly && (
        <Banner tone="plain">
          <b>Missing from the history: {namesText(past.missing)}.</b> A member that is down, cut off
          or slow does not answer, so its own runs and reasons may be missing.
        </Banner>
      )}
      {status !== null && <HistoryCard status={status} recent={past} />}
      {/* The node may still believe in a leader that has died, until the voters have answered. */}
      {data !== null && timeline !== null && (firstReport !== 'awaited' || isLost) && (
        <TimelineView
          timeline={timeline}
          follow
          isSecondary
          isLoading={past === null && !hasFailed}
          windowMs={120_000}
          note={noteOf(name, data.timeline, status)}
        />
      )}
    </>
  );
}

interface AskingProps {
  readonly isLate: boolean;
  readonly present: Present | undefined;
}

/** Stands in place of the first verdict. */
function Asking({ isLate, present }: AskingProps): JSX.Element {
  const lacksQuorum = present?.lacksQuorum === true;
  return (
    <Banner tone={lacksQuorum ? 'bad' : isLate ? 'warn' : 'plain'}>
      <b>Asking the voters…</b> {lacksQuorum && 'This node reaches no quorum. '}
      {isLate
        ? 'No report has arrived yet, so the timeline is only what this node believes.'
        : 'That takes a few seconds if some do not answer.'}
    </Banner>
  );
}

/** What the timeline does not know. */
function noteOf(name: string, { tenures }: Timeline, status: Live['status']): string {
  if (status?.isMembersOnly) return 'Times from the history are by each member’s own clock.';
  const followed = new Set(
    tenures.filter(({ toMs }) => toMs === null).map(({ election }) => election),
  ).size;
  const led = status === null ? 0 : status.totals.elections - status.totals.leaderless;
  const part =
    followed < led
      ? `${name} follows ${followed} of ${led.toLocaleString('en')} elections, and knows of the others only what the history has. `
      : '';
  return `${part}Times from the history are by each member’s own clock. For items and locks, they are those at which ${name} heard of a change, so a failover may have been longer than it looks.`;
}

function Demo({ data, status, setback, isLost, isStale }: Shown): JSX.Element | null {
  if (data === null) return null;
  const { processes = [] } = data;
  const isAnyUp = processes.some(({ state }) => state === 'running' || state === 'starting');
  return (
    <>
      <DemoControls processes={processes} isDisabled={isLost} />
      {!isAnyUp && !isLost && (
        <Banner tone="bad">
          <b>Down.</b> No process is running, so nobody leads. Restart or resume most of them.
        </Banner>
      )}
      <TimelineView timeline={data.timeline} follow windowMs={30_000} />
      {isAnyUp && status === null && !isLost && <Asking isLate={false} present={data.present} />}
      {isAnyUp && status !== null && (
        <>
          <div>
            <h2>Status, as {status.node} sees it</h2>
            <p class="muted">
              All processes of the demo run on this machine, so its reboot would stop the whole
              cluster.
            </p>
          </div>
          <StatusCards {...{ status, setback, isStale }} />
        </>
      )}
    </>
  );
}
