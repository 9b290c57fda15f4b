import { sum } from 'd3-array';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { shareLines } from '../../src/exchange/history/lines.ts';
import type { ClusterStatus } from '../../src/api/status/cluster-status.ts';
import { dateText } from '../shell/text.ts';
import { Button, Card } from '../shell/widgets.tsx';
import { type Entry, type Past, msOf } from './past.ts';
import { useOverview } from './use-past.ts';

const PERIODS = { '1h': 'Last hour', '24h': 'Last 24 hours', '7d': 'Last 7 days' };

interface Props {
  readonly status: ClusterStatus;
  /** The single entries, which show when there is news. */
  readonly recent: Past | null;
}

/** The folded history, as `bellwether history` prints it. */
export function HistoryCard({ status, recent }: Props): JSX.Element {
  const [since, setSince] = useState('24h');
  const [node, setNode] = useState('');
  const [trouble, setTrouble] = useState(false);
  const query = { since, trouble: String(trouble), ...(node && { node }) };
  const filters = (
    <>
      <select
        aria-label="Period"
        value={since}
        onChange={({ currentTarget }) => setSince(currentTarget.value)}
      >
        {Object.entries(PERIODS).map(([value, label]) => (
          <option value={value}>{label}</option>
        ))}
      </select>
      <select
        aria-label="Only this node"
        class="happened-node"
        value={node}
        onChange={({ currentTarget }) => setNode(currentTarget.value)}
      >
        <option value="">All nodes</option>
        {status.members.map(({ name }) => (
          <option key={name}>{name}</option>
        ))}
      </select>
      <Button isPressed={trouble} onClick={() => setTrouble(!trouble)}>
        Trouble only
      </Button>
    </>
  );
  return (
    <Card title="What happened" actions={filters}>
      <Lines key={JSON.stringify(query)} {...{ status, recent, query }} />
    </Card>
  );
}

function Lines({
  status,
  recent,
  query,
}: Props & { readonly query: Record<string, string> }): JSX.Element {
  const { past, hasFailed } = useOverview(status, recent, query);
  if (past === null)
    return <p class="muted">{hasFailed ? 'No answer yet.' : 'Asking the members…'}</p>;
  return (
    <>
      {past.entries.length === 0 && <p class="muted">Nothing is recorded for this choice.</p>}
      <ol class="events happened">
        {shareLines(past.entries, withPartsOf).map((entry) => (
          <Line key={keyOf(entry)} entry={entry} />
        ))}
      </ol>
      {hasFailed && <p class="muted">This list could not be refreshed.</p>}
      {past.isCut && (
        <p class="muted">Some entries are left out. Choose a shorter period or one node.</p>
      )}
      {past.gapsUntil && (
        <p class="muted">
          Members had no room for some entries up to {dateText(Date.parse(past.gapsUntil))}, so
          counts may be too low.
        </p>
      )}
    </>
  );
}

/** A line that stands for several entries opens to show them. */
function Line({ entry }: { readonly entry: Entry }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const { name, kind, node, text, isTrouble, parts } = entry;
  const words = (
    <span class={isTrouble ? 'toned tone-bad' : ''}>
      {[name, kind !== 'summary' && node, text].filter(Boolean).join(' · ')}
    </span>
  );
  return (
    <li>
      <span class="muted">{dateText(msOf(entry))}</span>
      {parts === undefined ? (
        words
      ) : (
        <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
          <summary>{words}</summary>
          {isOpen && parts.leftOut > 0 && (
            <p class="muted">
              {parts.leftOut.toLocaleString('en')} earlier entries are left out, which{' '}
              <code>bellwether history --all</code> lists.
            </p>
          )}
          {isOpen && (
            <ol class="events">
              {parts.entries.map((part) => (
                <Line entry={part} />
              ))}
            </ol>
          )}
        </details>
      )}
    </li>
  );
}

/** It stays the same while further repeats join a line, so that an open line stays open. */
const keyOf = ({ firstAt, kind, name, node, text, parts }: Entry): string =>
  [firstAt, kind, name, ...(parts === undefined ? [node, text] : [])].join(' ');

/** The line that jobs with the same trouble share stands for the entries of them all. */
function withPartsOf(line: Entry, group: readonly Entry[]): Entry {
  const entries = group
    .flatMap((one) => one.parts?.entries ?? one)
    .sort((a, b) => msOf(a) - msOf(b));
  return { ...line, parts: { entries, leftOut: sum(group, ({ parts }) => parts?.leftOut) } };
}
