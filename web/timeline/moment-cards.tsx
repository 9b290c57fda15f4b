import { group } from 'd3-array';
import type { JSX } from 'preact';
import type { History } from '../../sim/timeline/failovers.ts';
import type { Timeline } from '../../src/admin/page/timeline.ts';
import { duration } from '../../src/common/text/words.ts';
import { namesText } from '../../sim/timeline/words.ts';
import type { MemberState } from '../../src/common/member.ts';
import { Card, Scrolls, type Tone } from '../shell/widgets.tsx';
import { dayBefore, zonedText } from './format.ts';
import { type Moment, type View, whyNobodyLed, whyUnknown } from './moment.ts';
import { tellingParts } from './node-labels.ts';

interface MomentProps {
  readonly timeline: Timeline;
  readonly history: History;
  readonly moment: Moment;
}

/** Who leads, in a few words. */
export function headlineOf({ timeline, history, moment }: MomentProps): [Tone, string] {
  if (timeline.isMembersOnly) {
    const seen = [...moment.views.values()].flatMap(({ members }) => [...members]);
    const failed = new Set(seen.filter(([, state]) => state === 'failed').map(([name]) => name));
    return failed.size === 0
      ? ['plain', 'No member is seen as failed']
      : ['warn', `Seen as failed: ${namesText([...failed].sort())}`];
  }
  const names = moment.leaders.map(({ node }) => node);
  if (whyUnknown(timeline, history, moment) !== null) return ['plain', 'The leader is not known'];
  if (names.length === 0) return ['warn', 'Nobody leads'];
  if (names.length === 1) return ['good', `${names[0]} leads`];
  if (timeline.perPartition?.includes(history.election) === true)
    return ['good', `${namesText(names)} each lead their side`];
  return ['bad', `Split brain: ${namesText(names)} lead`];
}

const FAULTS_SHOWN = 8;

/** Who leads at the cursor or why nobody does, and which faults are in force. */
export function LeaderCard(props: MomentProps): JSX.Element {
  const { timeline, history, moment } = props;
  const { atMs, leaders } = moment;
  const [tone, headline] = headlineOf(props);
  const faults = moment.faults.filter(({ kind }) => kind !== 'waiting');
  const isPaused = (node: string): boolean =>
    faults.some(({ kind, nodes }) => kind === 'paused' && nodes.includes(node));
  const unknown = whyUnknown(timeline, history, moment);
  const lines =
    leaders.length === 0
      ? unknown === null
        ? whyNobodyLed(moment, history)
        : [unknown]
      : leaders.map(
          ({ node, term, fromMs, mayBeOlder }) =>
            `${node} has held the lease for ${mayBeOlder === true ? 'at least ' : ''}${duration(atMs - fromMs)}${term === 0 ? '' : `, in term ${term}`}.${isPaused(node) ? ' It is paused, so it does no work.' : ''}`,
        );
  const problems = timeline.notes.filter(
    (note) => note.flag === 'problem' && note.atMs <= atMs && atMs < note.atMs + timeline.leaseMs,
  );
  return (
    <Card title={`At ${dayBefore(atMs, timeline)}${zonedText(atMs, timeline.clock)}`}>
      <p class={`headline toned tone-${tone}`}>{headline}</p>
      <ul class="reasons">
        {problems.slice(0, 3).map(({ text }) => (
          <li class="toned tone-bad">{text}</li>
        ))}
        {!timeline.isMembersOnly && lines.map((line) => <li>{line}</li>)}
      </ul>
      {faults.length > 0 && (
        <ul class="row chips" aria-label="Faults in force">
          {faults.slice(0, FAULTS_SHOWN).map(({ kind, text }) => (
            <li class={`chip kind-${kind}`}>{text}</li>
          ))}
          {faults.length > FAULTS_SHOWN && <li>and {faults.length - FAULTS_SHOWN} more</li>}
        </ul>
      )}
    </Card>
  );
}

type Seen = MemberState | 'unknown';
const SIGNS: Readonly<Record<Seen, string>> = {
  alive: '✓',
  suspect: '?',
  failed: '✕',
  left: '–',
  unknown: '·',
};
const STATES = Object.keys(SIGNS) as readonly Seen[];
/** More nodes do not fit a table. */
const TABLE_NODES = 12;
const GROUPS_SHOWN = 6;
/** The characters of a name in the table. */
const NAME_ROOM = 10;

/** Who sees whom alive at the cursor. */
export function SightingsCard({ timeline, moment }: Omit<MomentProps, 'history'>): JSX.Element {
  const names = timeline.nodes.map(({ name }) => name);
  const legend = STATES.map((state) => (
    <span class="key">
      <span class={`seen small seen-${state}`} aria-hidden="true">
        {SIGNS[state]}
      </span>{' '}
      {state}
    </span>
  ));
  // An agent knows only its own view, so the other nodes get no row.
  const observers = new Set(timeline.sightings.map(([, observer]) => observer));
  const rows = names.filter((name) => observers.has(name));
  const Body = names.length <= TABLE_NODES ? SightingsTable : SightingsMap;
  return (
    <Card title="Who sees whom" actions={legend}>
      <Body
        names={names}
        rows={rows}
        views={moment.views}
        showsLeader={!timeline.isMembersOnly}
        absent={timeline.seenBy === undefined ? 'not running' : 'no record of this time'}
      />
    </Card>
  );
}

interface SightingsProps {
  readonly names: readonly string[];
  readonly rows: readonly string[];
  readonly views: Moment['views'];
  /** What to say of an observer that has no view. */
  readonly absent: string;
  readonly showsLeader: boolean;
}

const seenBy = (view: View, member: string): Seen => view.members.get(member) ?? 'unknown';

function SightingsTable({ names, rows, views, absent, showsLeader }: SightingsProps): JSX.Element {
  const short = tellingParts(names, NAME_ROOM);
  const cells = (observer: string, view: View): JSX.Element => (
    <>
      {names.map((member) => {
        const state = seenBy(view, member);
        const words = `${observer} sees ${member}: ${state}`;
        return (
          <td>
            <span class={`seen seen-${state}`} role="img" aria-label={words} title={words}>
              {SIGNS[state]}
            </span>
          </td>
        );
      })}
      {showsLeader && (
        <td class="belief" title={view.leader ?? undefined}>
          {short.get(view.leader ?? '') ?? view.leader ?? (
            <span class="muted" title={view.reason ?? undefined}>
              {view.reason === null || view.reason === 'unknown' ? 'not known' : 'none'}
            </span>
          )}
        </td>
      )}
    </>
  );
  return (
    <Scrolls name="Views of the nodes">
      <table class="sightings">
        <thead>
          <tr>
            <td />
            {names.map((name) => (
              <th scope="col" title={name}>
                {short.get(name)}
              </th>
            ))}
            {showsLeader && (
              <th scope="col" class="belief">
                leader
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {rows.map((observer) => (
            <tr key={observer}>
              <th scope="row" title={observer}>
                {short.get(observer)} <span class="muted">sees</span>
              </th>
              {views.has(observer) ? (
                cells(observer, views.get(observer)!)
              ) : (
                <td colSpan={names.length + Number(showsLeader)} class="absent muted">
                  {absent}
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </Scrolls>
  );
}

/** A picture with a cell for each pair of nodes, and a sentence for each group that agrees. */
function SightingsMap({ showsLeader, names, rows, views }: SightingsProps): JSX.Element {
  const paths = new Map(STATES.map((state) => [state, '']));
  const opinions: [observer: string, words: string][] = [];
  for (const [row, observer] of rows.entries()) {
    const view = views.get(observer);
    if (view === undefined) continue;
    const states = names.map((member) => seenBy(view, member));
    for (let from = 0, to = 1; from < states.length; to += 1) {
      const state = states[from]!;
      if (states[to] === state) continue;
      paths.set(state, `${paths.get(state)}M${from} ${row}H${to}v1H${from}z`);
      from = to;
    }
    const parts = STATES.flatMap((state) => {
      const such = names.filter((_, i) => states[i] === state);
      if (such.length === 0) return [];
      return state === 'alive' || such.length > 3
        ? `${such.length} ${state}`
        : `${namesText(such)} ${state}`;
    });
    const leader = showsLeader ? `; leader: ${view.leader ?? 'none known'}` : '';
    opinions.push([observer, parts.join(', ') + leader]);
  }
  const groups = [...group(opinions, ([, words]) => words)].sort(
    ([, a], [, b]) => b.length - a.length,
  );
  return (
    <div class="sightings-map">
      {rows.length > 1 && (
        <svg viewBox={`0 0 ${names.length} ${rows.length}`} role="img">
          <title>A row for each node that looks, and a column for each node that it sees</title>
          {[...paths].map(([state, d]) => (
            <path class={`seen-${state}`} d={d} />
          ))}
        </svg>
      )}
      <ul class="reasons">
        {groups.slice(0, GROUPS_SHOWN).map(([words, same]) => (
          <li>
            <b>
              {namesText(
                same.map(([observer]) => observer),
                3,
              )}
            </b>
            : {words}
          </li>
        ))}
        {groups.length > GROUPS_SHOWN && <li>and {groups.length - GROUPS_SHOWN} other views</li>}
      </ul>
    </div>
  );
}
