import { bisector } from 'd3-array';
import { ChevronLeft, ChevronRight } from 'lucide-preact';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Failover, History } from '../../sim/timeline/failovers.ts';
import type { TimelineEvent, Timeline } from '../../src/admin/page/timeline.ts';
import { duration } from '../../src/common/text/words.ts';
import { zoneAt } from '../shell/text.ts';
import { Badge, Button, Card, Scrolls } from '../shell/widgets.tsx';
import {
  causesText,
  dayBefore,
  endingText,
  gapText,
  isUnseen,
  kindOf,
  timeText,
} from './format.ts';
import type { Viewport } from './viewport.ts';

const ROWS = 8;

const ORDERS: Readonly<Record<string, (a: Failover, b: Failover) => number>> = {
  'Earliest first': () => 0,
  'Latest first': (a, b) => b.startMs - a.startMs,
  'Longest first': (a, b) => b.lengthMs - a.lengthMs,
  'Smallest margin first': (a, b) => (a.marginMs ?? 0) - (b.marginMs ?? 0),
};

const zoneOf = ({ clock, toMs }: Timeline): string =>
  clock === 'wall' ? ` (${zoneAt(toMs)})` : '';

/** Zooms in on a failover, with the cursor between its two leaders. */
function focusOn({ startMs, to, marginMs }: Failover, viewport: Viewport): void {
  const endMs = to.fromMs - Math.min(0, marginMs ?? 0);
  const padMs = Math.max(endMs - startMs, 5);
  viewport.focus([startMs - padMs, endMs + padMs], to.fromMs - (marginMs ?? 0) / 2);
}

interface ListProps {
  readonly timeline: Timeline;
  readonly viewport: Viewport;
}

interface FailoverProps extends ListProps {
  readonly history: History;
  /** Chooses the election, if there are several. */
  readonly picker: JSX.Element | false;
}

export function FailoverList({ timeline, history, viewport, picker }: FailoverProps): JSX.Element {
  const { length } = history.failovers;
  // An agent knows the reasons, and no margins.
  const isLive = timeline.seenBy !== undefined;
  const what = isLive ? 'changes of leader' : 'failovers';
  // The events beside this list are those of all elections.
  const whose = history.election && ` for ${history.election}`;
  const title = isLive ? `Changes of leader${whose}` : 'Failovers';
  const [order, setOrder] = useState(isLive ? 'Latest first' : 'Earliest first');
  const [wantedPage, setPage] = useState(0);
  const lastPage = Math.max(0, Math.ceil(length / ROWS) - 1);
  const page = Math.min(wantedPage, lastPage);
  const rows = history.failovers.toSorted(ORDERS[order]).slice(page * ROWS, (page + 1) * ROWS);
  const pager = length > ROWS && (
    <>
      <select
        aria-label={`Order of ${what}`}
        value={order}
        onChange={({ currentTarget }) => {
          setOrder(currentTarget.value);
          setPage(0);
        }}
      >
        {Object.keys(ORDERS)
          .filter((name) => !isLive || !name.includes('margin'))
          .map((name) => (
            <option>{name}</option>
          ))}
      </select>
      <span class="muted">
        {page * ROWS + 1}–{page * ROWS + rows.length} of {length.toLocaleString('en')}
      </span>
      <Button
        icon={ChevronLeft}
        label={`Previous ${what}`}
        isDisabled={page === 0}
        onClick={() => setPage(page - 1)}
      />
      <Button
        icon={ChevronRight}
        label={`Next ${what}`}
        isDisabled={page === lastPage}
        onClick={() => setPage(page + 1)}
      />
    </>
  );
  const actions = (picker || pager) && (
    <>
      {picker}
      {pager}
    </>
  );
  if (length === 0)
    return (
      <Card title={title} actions={actions}>
        <p class="muted">{isLive ? 'None is known.' : 'No leader has followed another.'}</p>
      </Card>
    );
  if (isLive)
    return (
      <Card title={`${title}${zoneOf(timeline)}`} actions={actions}>
        <ol class="events">
          {rows.map((change) => (
            <Change {...{ change, timeline, viewport }} />
          ))}
        </ol>
      </Card>
    );
  return (
    <Card title={title} actions={actions}>
      <Scrolls name="List of failovers">
        <table class="table failovers">
          <thead>
            <tr>
              <th>At{zoneOf(timeline)}</th>
              <th>Leaders</th>
              <th class="cause">Cause</th>
              <th class="number">Length</th>
              <th class="number">Margin</th>
            </tr>
          </thead>
          <tbody>
            {rows.map((failover) => {
              const { startMs, from, to, causes, marginMs } = failover;
              return (
                <tr>
                  <td>
                    <button class="link" onClick={() => focusOn(failover, viewport)}>
                      {timeText(startMs, timeline.clock)}
                    </button>
                  </td>
                  <td>
                    {from.node}&nbsp;→&nbsp;{to.node}
                  </td>
                  <td class="cause muted">
                    {causesText(causes) || endingText(from.reason) || 'not seen'}
                  </td>
                  <td class="number">{isUnseen(failover) ? 'not seen' : gapText(failover)}</td>
                  <td class={`number${(marginMs ?? 0) < 0 ? ' toned tone-bad' : ''}`}>
                    {marginMs === null
                      ? 'not seen'
                      : `${marginMs < 0 ? '−' : ''}${duration(Math.abs(marginMs))}`}
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </Scrolls>
      <p class="muted small-print">
        The length runs from the fault to the new leader’s start. The margin runs from the old
        leader’s stop to that start, and must never be negative.
      </p>
    </Card>
  );
}

function Change({
  change,
  timeline,
  viewport,
}: ListProps & { readonly change: Failover }): JSX.Element {
  const { from, to, causes } = change;
  const kind = kindOf(change);
  return (
    <li>
      <button class="link" onClick={() => focusOn(change, viewport)}>
        {dayBefore(to.fromMs, timeline)}
        {timeText(to.fromMs, timeline.clock)}
      </button>
      <span>
        {from.node}&nbsp;→&nbsp;{to.node}{' '}
        {kind !== null && <Badge tone={kind === 'planned' ? 'plain' : 'warn'}>{kind}</Badge>}{' '}
        <span class="muted">
          {endingText(from.reason).replace(/^it(s?) /, (_, s) => `${from.node}${s && '’s'} `) ||
            causesText(causes) ||
            'the reason is not known'}
          {!isUnseen(change) && `; no leader for ${gapText(change)}`}
        </span>
      </span>
    </li>
  );
}

const EVENTS = 10;
const byTime = bisector((note: TimelineEvent) => note.atMs);

/** The events around the cursor. */
export function EventList({ timeline, viewport }: ListProps): JSX.Element {
  const { notes, clock } = timeline;
  const next = byTime.right(notes, viewport.cursorMs);
  const first = Math.max(0, Math.min(next - EVENTS + 4, notes.length - EVENTS));
  return (
    <Card title={`Events around the cursor${zoneOf(timeline)}`}>
      {notes.length === 0 && <p class="muted">No events are known yet.</p>}
      <ol class="events">
        {notes.slice(first, first + EVENTS).map(({ atMs, text, flag }, i) => (
          <li key={first + i} class={first + i >= next ? 'coming' : ''}>
            <button class="link" onClick={() => viewport.point(atMs)}>
              {dayBefore(atMs, timeline)}
              {timeText(atMs, clock)}
            </button>
            <span class={flag === 'problem' ? 'toned tone-bad' : ''}>{text}</span>
          </li>
        ))}
      </ol>
    </Card>
  );
}
