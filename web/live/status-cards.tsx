import type { ComponentChildren, JSX } from 'preact';
import type { MemberState } from '../../src/common/member.ts';
import type { ClusterStatus, MemberStatus } from '../../src/status/cluster-status.ts';
import { foldedWarnings, hasFailingJobs } from '../../src/status/failure-text.ts';
import { byName, dateText } from '../shell/text.ts';
import { Badge, Banner, Card, type Tone, WithCode } from '../shell/widgets.tsx';
import { RebootCard, WorkCard } from './answer-cards.tsx';
import { concernsOf } from './answers.ts';
import { Table, useFirst } from './table.tsx';
import { PlacesCard } from './work-tables.tsx';

/** The codes whose messages have a user's text, whose backticks mark nothing. */
const QUOTE_ERRORS: readonly string[] = [
  'job-failed',
  'job-failing',
  'jobs-failing',
  'item-failing',
  'items-failing',
  'run-not-done',
  'items-failed',
];

interface Props {
  readonly status: ClusterStatus;
}

/** @param isStale Old answers are left out, so that "OK" or "yes" never stands under "lost" or "out of date". */
export function StatusCards({
  status,
  isStale,
}: Props & { readonly isStale: boolean }): JSX.Element {
  return (
    <>
      {!isStale && (
        <>
          <Verdict status={status} />
          {!status.isMembersOnly && (
            <div class="columns">
              <WorkCard status={status} />
              <RebootCard status={status} />
            </div>
          )}
        </>
      )}
      <PlacesCard status={status} />
      {status.warnings.length > 0 && <Warnings status={status} />}
      <Members status={status} />
    </>
  );
}

const VERDICTS = {
  ok: ['good', 'OK.'],
  degraded: ['warn', 'Degraded.'],
  down: ['bad', 'Down.'],
} as const;

function Verdict({ status }: Props): JSX.Element {
  // The verdict is about the voters. A green "OK" above a failing job would mislead.
  const isMixed = status.verdict === 'ok' && !status.isMembersOnly && concernsOf(status).length > 0;
  const [tone, word] = isMixed
    ? hasFailingJobs(status)
      ? (['bad', 'Jobs are failing.'] as const)
      : (['warn', 'The voters are fine, but some jobs need attention.'] as const)
    : VERDICTS[status.verdict];
  const { summary } = status;
  return (
    <Banner tone={tone}>
      <b>{word}</b> {sentence(summary.charAt(0).toUpperCase() + summary.slice(1))}
    </Banner>
  );
}

const sentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);

/** The codes whose facts the cards above have. These warnings add only advice. */
const ANSWERED = /^(cordoned$|run-not-done$|more$|items?-|schedules?-)/;
const WARNINGS_SHOWN = 4;

function Warnings({ status }: Props): JSX.Element {
  const { node } = status;
  const warnings = foldedWarnings(status, '`bellwether status --all`');
  const isRepeated = ({ code }: { readonly code: string }): boolean =>
    !status.isMembersOnly && ANSWERED.test(code);
  const fresh = warnings.filter((warning) => !isRepeated(warning));
  const all = [...fresh, ...warnings.filter(isRepeated)];
  const [shown, toggle] = useFirst(all, Math.min(WARNINGS_SHOWN, fresh.length || 1), 'warnings');
  return (
    <Card title="Warnings">
      <ul class="warnings">
        {shown.map(({ code, message, advice, at }) => (
          <li>
            <Badge tone="warn">{code}</Badge>{' '}
            {QUOTE_ERRORS.includes(code) ? (
              sentence(message)
            ) : (
              <WithCode text={sentence(message)} />
            )}
            {at !== null && <span class="muted">{` On ${node}, ${dateText(at)}.`}</span>}
            {advice !== null && (
              <p class="muted">
                What to do: <WithCode text={sentence(advice)} />
              </p>
            )}
          </li>
        ))}
      </ul>
      {toggle}
    </Card>
  );
}

const STATES: Readonly<Record<MemberState, readonly [Tone, rank: number]>> = {
  suspect: ['warn', 1],
  failed: ['bad', 1],
  alive: ['good', 2],
  left: ['plain', 3],
};

function Members({ status }: Props): JSX.Element {
  const { members, voters } = status;
  const rank = ({ isVoter, state }: MemberStatus): number => (isVoter ? 0 : STATES[state][1]);
  const shown = members.toSorted((a, b) => rank(a) - rank(b) || byName(a, b));
  const columns: Record<string, (member: MemberStatus) => ComponentChildren> = {
    Member: ({ name }) => <b>{name}</b>,
    State: ({ state, cordon, standsBack }) => (
      <>
        <Badge tone={STATES[state][0]}>{state}</Badge>{' '}
        {cordon !== null && <Badge tone="warn">cordoned</Badge>}{' '}
        {standsBack !== undefined && <Badge tone="warn">stands back</Badge>}
      </>
    ),
    Address: ({ address }) => <code>{address}</code>,
    Version: ({ version }) => version ?? 'not known',
  };
  if (!status.isMembersOnly) {
    columns['Vote'] = (member) => voteOf(member, status);
    columns['Leads'] = ({ leads }) => leads;
  }
  if (members.some(({ name, machine }) => name !== machine))
    columns['Machine'] = ({ machine }) => machine;
  if (members.some(({ tags }) => Object.keys(tags).length > 0))
    columns['Tags'] = ({ tags }) =>
      Object.entries(tags).map(([key, value]) => <code class="tag">{`${key}=${value}`}</code>);
  const unseen = voters
    .filter(({ state }) => state === 'never-seen')
    .map(({ name }) => [<b>{name}</b>, <Badge tone="bad">not seen</Badge>, '–', '–', 'missing', 0]);
  const rows = shown.map((member) => Object.values(columns).map((cell) => cell(member)));
  return (
    <Card title="Members">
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
  if (state !== 'answers')
    return <span class="toned tone-bad">{state === 'too-old' ? 'too old' : 'missing'}</span>;
  const isNeeded = quorum.reachable >= quorum.needed && quorum.critical.includes(machine);
  return isNeeded ? <span class="toned tone-warn">yes, needed</span> : 'yes';
}
