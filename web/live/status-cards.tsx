import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { MemberState } from '../../src/common/member.ts';
import type { NoLeaderReason } from '../../src/election/host.ts';
import type {
  ClusterSchedule,
  ClusterStatus,
  MemberStatus,
} from '../../src/status/cluster-status.ts';
import { Badge, Banner, Button, Card, type Stat, Stats, type Tone } from '../shell/widgets.tsx';

interface Props {
  readonly status: ClusterStatus;
}

const VERDICTS = {
  ok: ['good', 'OK.'],
  degraded: ['warn', 'Degraded.'],
  down: ['bad', 'Down.'],
} as const;

/** @param isStale An old verdict is left out, so that "OK" never stands under "lost". */
export function Verdict({ status, isStale }: Props & { readonly isStale: boolean }): JSX.Element {
  const [tone, word] = VERDICTS[status.verdict];
  return (
    <>
      {!isStale && (
        <Banner tone={tone}>
          <b>{word}</b> {sentence(status.summary)}
        </Banner>
      )}
      <Stats stats={statsOf(status)} />
    </>
  );
}

const sentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);
const withCode = (text: string): ComponentChildren =>
  text.split('`').map((part, i) => (i % 2 === 0 ? part : <code>{part}</code>));
const dateText = (ms: number): string =>
  new Date(ms).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'medium' });

function statsOf({ members, quorum, totals, isComplete }: ClusterStatus): Stat[] {
  const count = (...states: MemberState[]): number =>
    members.filter(({ state }) => states.includes(state)).length;
  const silent = count('suspect', 'failed');
  const hasQuorum = quorum !== null && quorum.reachable >= quorum.needed;
  return [
    {
      label: 'Members',
      value: `${count('alive')} alive`,
      detail: silent === 0 ? 'none is missing' : `${silent} suspected or failed`,
    },
    {
      label: 'Voters',
      value: quorum === null ? 'none' : `${quorum.reachable} of ${quorum.total} answer`,
      detail: quorum === null ? 'this node knows none' : `a quorum is ${quorum.needed}`,
      ...(!hasQuorum && { tone: 'bad' }),
    },
    {
      label: 'May still fail',
      value: hasQuorum ? `${quorum.mayFail} machine${quorum.mayFail === 1 ? '' : 's'}` : '–',
      detail: hasQuorum ? 'before the quorum is lost' : 'there is no quorum',
      ...(hasQuorum && quorum.mayFail === 0 && { tone: 'warn' }),
    },
    {
      label: 'Elections',
      value: `${isComplete ? '' : 'at least '}${totals.elections}`,
      detail: `${totals.leaderless === 0 ? 'none' : totals.leaderless} without a leader`,
      ...(totals.leaderless > 0 && { tone: 'warn' }),
    },
  ];
}

export function Warnings({ status: { warnings, node } }: Props): JSX.Element | null {
  if (warnings.length === 0) return null;
  return (
    <Card title="Warnings">
      <ul class="warnings">
        {warnings.map(({ code, message, advice, at }) => (
          <li>
            <Badge tone="warn">{code}</Badge> {withCode(sentence(message))}
            {at !== null && <span class="muted">{` On ${node}, ${dateText(at)}.`}</span>}
            {advice !== null && <p class="muted">What to do: {withCode(sentence(advice))}</p>}
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function StatusTables({ status }: Props): JSX.Element {
  return (
    <>
      <div class="status-columns">
        <Members status={status} />
        <Elections status={status} />
      </div>
      {status.totals.schedules > 0 && <Schedules status={status} />}
    </>
  );
}

interface TableProps {
  readonly name: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
}

/** On a phone each row becomes a block, in which `data-label` names the cells. */
function Table({ name, head, rows }: TableProps): JSX.Element {
  return (
    <div class="scrolls">
      <table class="table status-table" aria-label={name}>
        <thead>
          <tr>
            {head.map((title) => (
              <th scope="col">{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr>
              {head.map((title, i) => (
                <td data-label={title}>{row[i]}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

const MEMBERS_SHOWN = 12;
const STATES: Readonly<Record<MemberState, readonly [Tone, rank: number]>> = {
  suspect: ['warn', 1],
  failed: ['bad', 1],
  alive: ['good', 2],
  left: ['plain', 3],
};

function Members({ status }: Props): JSX.Element {
  const [showsAll, setShowsAll] = useState(false);
  const { members, voters } = status;
  const rank = ({ isVoter, state }: MemberStatus): number => (isVoter ? 0 : STATES[state][1]);
  const shown = members
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, showsAll ? Infinity : MEMBERS_SHOWN);
  const columns: Record<string, (member: MemberStatus) => ComponentChildren> = {
    Member: ({ name }) => <b>{name}</b>,
    State: ({ state }) => <Badge tone={STATES[state][0]}>{state}</Badge>,
    Address: ({ address }) => <code>{address}</code>,
    Version: ({ version }) => version ?? '0.2?',
    Vote: (member) => voteOf(member, status),
    Leads: ({ leads }) => leads,
  };
  if (members.some(({ name, machine }) => name !== machine))
    columns['Machine'] = ({ machine }) => machine;
  if (members.some(({ tags }) => Object.keys(tags).length > 0))
    columns['Tags'] = ({ tags }) =>
      Object.entries(tags).map(([key, value]) => <code class="tag">{`${key}=${value}`}</code>);
  const unseen = voters
    .filter(({ state }) => state === 'never-seen')
    .map(({ name }) => [<b>{name}</b>, <Badge tone="bad">not seen</Badge>, '–', '–', 'missing', 0]);
  const rows = shown.map((member) => Object.values(columns).map((cell) => cell(member)));
  const toggle = members.length > MEMBERS_SHOWN && (
    <Button onClick={() => setShowsAll(!showsAll)}>
      {showsAll ? 'Show fewer' : `Show all ${members.length}`}
    </Button>
  );
  return (
    <Card title="Members" actions={toggle}>
      <Table name="Members" head={Object.keys(columns)} rows={[...unseen, ...rows]} />
    </Card>
  );
}

function voteOf(
  { name, machine }: MemberStatus,
  { voters, quorum }: ClusterStatus,
): ComponentChildren {
  const state = voters.find((voter) => voter.name === name)?.state;
  if (state === undefined || quorum === null) return '–';
  if (state === 'starting') return 'starting';
  if (state !== 'answers') return <span class="toned tone-bad">missing</span>;
  const isNeeded = quorum.reachable >= quorum.needed && quorum.critical.includes(machine);
  return isNeeded ? <span class="toned tone-warn">yes, needed</span> : 'yes';
}

const NO_LEADER: Readonly<Record<NoLeaderReason, string>> = {
  unknown: 'not known',
  'no-quorum': 'none: no quorum',
  recovering: 'none: voters are recovering',
  electing: 'none: electing',
  'no-candidate': 'none: no candidate',
};

function Elections({ status: { elections, groups, totals, isComplete } }: Props): JSX.Element {
  const single = elections.map(({ name, leader, term, candidates, reason, exclusive }) => [
    <b>{exclusive ? name : `${name} (per partition)`}</b>,
    leader ?? <span class="toned tone-warn">{NO_LEADER[reason ?? 'unknown']}</span>,
    leader === null ? '–' : <code>{term}</code>,
    candidates,
  ]);
  const grouped = groups.map(({ pattern, count, leaderless, leaders }) => [
    <b>{pattern}</b>,
    count,
    leaderless,
    leaders.map((leader) => `${leader.name} (${leader.count})`).join(', ') || '–',
  ]);
  return (
    <Card title="Elections">
      {single.length > 0 && (
        <Table name="Elections" head={['Election', 'Leader', 'Term', 'Candidates']} rows={single} />
      )}
      {grouped.length > 0 && (
        <Table
          name="Groups of elections"
          head={['Elections', 'Count', 'Leaderless', 'Leaders']}
          rows={grouped}
        />
      )}
      {totals.elections === 0 && isComplete && (
        <p class="muted">No node is a candidate in any election.</p>
      )}
      {!isComplete && <p class="muted">No quorum has answered, so elections may be missing.</p>}
    </Card>
  );
}

function Schedules({ status: { schedules, totals } }: Props): JSX.Element {
  const rows = schedules.map((schedule) => [
    <b>{schedule.name}</b>,
    schedule.cron === null ? (
      '?'
    ) : (
      <>
        <code>{schedule.cron}</code> {schedule.timeZone}
      </>
    ),
    schedule.leader ?? '–',
    lastRunOf(schedule),
    schedule.next === null ? '?' : dateText(schedule.next),
  ]);
  const hidden = totals.schedules - schedules.length;
  return (
    <Card title="Schedules">
      <Table
        name="Schedules"
        head={['Schedule', 'When', 'Leader', 'Last run', 'Next run']}
        rows={rows}
      />
      {hidden > 0 && (
        <p class="muted">
          And {hidden} more; <code>bellwether status --all</code> lists them.
        </p>
      )}
    </Card>
  );
}

function lastRunOf({ running, last }: ClusterSchedule): ComponentChildren {
  const run = running ?? last;
  if (run === null) return 'none yet';
  const outcome = running === null ? last!.outcome : 'running';
  const tone = (
    { done: 'good', running: 'plain', failed: 'bad', interrupted: 'warn', skipped: 'warn' } as const
  )[outcome];
  return (
    <>
      {dateText(run.due)}{' '}
      <Badge tone={tone}>{run.attempt > 1 ? `${outcome}, attempt ${run.attempt}` : outcome}</Badge>
    </>
  );
}
