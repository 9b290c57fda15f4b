import type { ComponentChildren, JSX } from 'preact';
import { withItem } from '../../src/common/names/hashed-items.ts';
import { outcomeWord } from '../../src/common/text/run-doubts.ts';
import type {
  ClusterSchedule,
  ClusterStatus,
  ElectionStatus,
} from '../../src/api/status/cluster-status.ts';
import { firstOf } from '../../src/common/text/words.ts';
import { byName, dateText } from '../shell/text.ts';
import { Badge, Card } from '../shell/widgets.tsx';
import { type Family, concernsOfSchedule, foldElections } from './answers.ts';
import { ItemList } from './item-list.tsx';
import { OUTCOME_TONES, RunMarks } from './run-marks.tsx';
import { Table } from './table.tsx';

interface Props {
  readonly status: ClusterStatus;
}

/** How many nodes of a distribution are named. */
const SHARES_SHOWN = 6;

export function PlacesCard({ status }: Props): JSX.Element | null {
  const { totals, schedules, isComplete, leftoverSchedules: leftovers } = status;
  if (totals.elections + leftovers.count === 0) return null;
  const { single, families } = foldElections(status);
  const hidden = totals.schedules - schedules.length;
  const ranked = single.toSorted((a, b) => Number(a.leader !== null) - Number(b.leader !== null));
  return (
    <Card title="Where does it run?">
      {families.length > 0 && (
        <Table
          name="Distributions"
          head={['Distribution or group', 'Jobs', 'Shares']}
          keys={families.map(({ name }) => name)}
          rows={families.map((family) => familyRow(family, status))}
        />
      )}
      {single.length > 0 && (
        <Table
          name="Elections"
          head={['Election', 'Leader', 'Term', 'Candidates']}
          rows={ranked.map(electionRow)}
        />
      )}
      {schedules.length > 0 && <Schedules status={status} />}
      {hidden > 0 && (
        <p class="muted">
          And {hidden} more schedules; <code>bellwether status --all</code> lists them.
        </p>
      )}
      {leftovers.count > 0 && (
        <details>
          <summary>Leftover schedules: {leftovers.count.toLocaleString('en')}</summary>
          <p class="muted">
            No running node has {firstOf(leftovers.names, leftovers.names.length, leftovers.count)}.
            If one is gone for good, <code>bellwether schedule remove NAME</code> deletes its
            record.
          </p>
        </details>
      )}
      {!isComplete && <p class="muted">Too few voters answer, so this list may be incomplete.</p>}
    </Card>
  );
}

const NONE = <span class="toned tone-warn">none</span>;

const electionRow = ({
  name,
  item,
  leader,
  term,
  candidates,
  exclusive,
}: ElectionStatus): ComponentChildren[] => [
  <b>{exclusive ? withItem({ name, item }) : `${name} (per partition)`}</b>,
  leader ?? NONE,
  leader === null ? '–' : <code>{term}</code>,
  candidates,
];

function familyRow(family: Family, status: ClusterStatus): ComponentChildren[] {
  const { name, count, leaderless, shares } = family;
  const more = shares.length - SHARES_SHOWN;
  return [
    <b>{name}</b>,
    count.toLocaleString('en'),
    <>
      <span class="shares">
        {shares.slice(0, SHARES_SHOWN).map((share) => (
          <span>
            {share.name} <b>{share.count.toLocaleString('en')}</b>{' '}
          </span>
        ))}
        {more > 0 && <span class="muted">and {more} more nodes</span>}
        {leaderless > 0 && <span class="toned tone-warn">{leaderless} without a leader</span>}
      </span>
      <ItemList family={family} status={status} />
    </>,
  ];
}

function Schedules({ status }: Props): JSX.Element {
  const { schedules, at } = status;
  const ranked = schedules
    .map((schedule) => ({ schedule, isWell: concernsOfSchedule(schedule, at).length === 0 }))
    .sort((a, b) => Number(a.isWell) - Number(b.isWell) || byName(a.schedule, b.schedule));
  const rows = ranked.map(({ schedule }) => [
    <b>{schedule.name}</b>,
    schedule.leader ?? NONE,
    schedule.cron === null ? (
      '?'
    ) : (
      <>
        <code>{schedule.cron}</code> {schedule.timeZone}
      </>
    ),
    lastRunOf(schedule),
    nextRunOf(schedule),
    <RunMarks schedule={schedule} status={status} />,
  ]);
  return (
    <Table
      name="Schedules"
      head={['Schedule', 'Leader', 'When', 'Last run', 'Next run', 'History']}
      keys={ranked.map(({ schedule }) => schedule.name)}
      rows={rows}
    />
  );
}

function lastRunOf({ running, last }: ClusterSchedule): ComponentChildren {
  const run = running ?? last;
  if (run === null) return 'none yet';
  const outcome = running === null ? outcomeWord(last!) : 'running';
  return (
    <>
      {dateText(run.due)}{' '}
      <Badge tone={OUTCOME_TONES[outcome]}>
        {run.attempt > 1 ? `${outcome}, attempt ${run.attempt}` : outcome}
      </Badge>
    </>
  );
}

function nextRunOf({ next, paused, overdue }: ClusterSchedule): ComponentChildren {
  if (paused !== null) return <Badge tone="warn">paused</Badge>;
  return (
    <>
      {next === null ? '?' : dateText(next)} {overdue !== null && <Badge tone="bad">overdue</Badge>}
    </>
  );
}
