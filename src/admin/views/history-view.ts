import { historyOf } from '../../api/status/history.ts';
import type { History } from '../../exchange/history/entries.ts';
import { show } from '../../node/options/describe.ts';
import { optionsError } from '../../node/options/election-options.ts';
import type { AgentNode } from '../agent-node.ts';
import { sharedAnswers } from './shared-answers.ts';
import { limitOf } from './status-view.ts';
import { realTime } from '../../platform/real-time.ts';

const PARAMETERS = ['name', 'since', 'until', 'node', 'trouble', 'all', 'limit'];
const share = sharedAnswers<string>('other questions');
/** Entries serialised per turn of the event loop. Formatting their dates is slow. */
const SLICE = 200;

/** The answer to `GET /history`, as JSON. @param opensLines See `Question`. */
export function historyView(
  { node, backend }: AgentNode,
  query: URLSearchParams,
  opensLines = false,
): Promise<string> {
  // Reject unknown parameters. Other views say `election` for `name`, and an unfiltered answer
  // would be mistaken for a filtered one.
  const unknown = query.keys().find((key) => !PARAMETERS.includes(key));
  if (unknown !== undefined)
    throw optionsError(`there is no parameter ${show(unknown)}; use ${PARAMETERS.join(', ')}`);
  const {
    name,
    node: member,
    since,
    until,
    trouble,
    all,
  } = Object.fromEntries([...query].reverse());
  const limit = limitOf(query.get('limit'));
  const options = {
    ...(name !== undefined && { name }),
    ...(member !== undefined && { node: member }),
    ...(since !== undefined && { since: withPlus(since) }),
    ...(until !== undefined && { until: withPlus(until) }),
    trouble: flagOf('trouble', trouble),
    ...(all !== undefined && { all: flagOf('all', all) }),
    ...(limit !== undefined && { limit }),
  };
  return share(node, `${opensLines} ${String(query)}`, () =>
    historyOf(backend, options, opensLines).then(jsonOf),
  );
}

/** Restores the `+` of a time's UTC offset, which a query string decodes as a space. */
const withPlus = (time: string): string =>
  time.replace(/^(\d{4}-\d\d-\d\d.\d\d:[\d:.]+ ?) (?=\d\d(?::?\d\d)?$)/, '$1+');

function flagOf(name: string, value = 'false'): boolean {
  if (['', 'true', '1'].includes(value)) return true;
  if (['false', '0'].includes(value)) return false;
  throw optionsError(`${name} must be true or false; it is ${show(value)}`);
}

async function jsonOf({ entries, ...rest }: History): Promise<string> {
  const parts: string[] = [];
  for (let i = 0; i < entries.length; i += SLICE) {
    await new Promise((next) => realTime.setTimeout(next, 1));
    parts.push(JSON.stringify(entries.slice(i, i + SLICE)).slice(1, -1));
  }
  return `{"entries":[${parts.join()}],${JSON.stringify(rest).slice(1)}\n`;
}
