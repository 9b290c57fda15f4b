import type { ClusterNode } from '../cluster-node.ts';
import type { History } from '../history/entries.ts';
import { show } from '../options/describe.ts';
import { optionsError } from '../options/election-options.ts';
import { sharedAnswers } from './shared-answers.ts';
import { limitOf } from './status-view.ts';

const PARAMETERS = ['name', 'since', 'limit'];
const share = sharedAnswers<History>('other questions');

/** Answers `GET /history`. */
export function historyView(node: ClusterNode, query: URLSearchParams): Promise<History> {
  // Other views call the name `election`, and an unfiltered answer would pass for a filtered one.
  const unknown = [...query.keys()].find((key) => !PARAMETERS.includes(key));
  if (unknown !== undefined)
    throw optionsError(`there is no parameter ${show(unknown)}; use ${PARAMETERS.join(', ')}`);
  const [name, since, limit] = [query.get('name'), query.get('since'), limitOf(query.get('limit'))];
  const options = {
    ...(name !== null && { name }),
    // In a query, the plus of a zone arrives as a space.
    ...(since !== null && { since: since.replace(/(:\d\d(?:\.\d+)?) (?=\d\d:\d\d$)/, '$1+') }),
    ...(limit !== undefined && { limit }),
  };
  return share(node, String(query), () => node.history(options));
}
