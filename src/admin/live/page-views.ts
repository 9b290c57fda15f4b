import type { IncomingMessage } from 'node:http';
import { itemText } from '../../exchange/job-list/rows.ts';
import type { ItemNames } from '../page/live-data.ts';
import type { Viewed } from '../commands/control.ts';
import { JSON_TEXT, PAGE, type Reply, VIEW_METHODS, notAllowed } from '../reply.ts';
import { historyView } from '../views/history-view.ts';
import { AgentHistory } from './agent-history.ts';
import { FROM_ROOT, TO_PAGE, pageReply } from './page.ts';

const PATHS = ['/', PAGE, `${PAGE}/`, `${PAGE}/timeline`, `${PAGE}/items`, `${PAGE}/history`];

/** The page and its timeline, which begins now. The function returns null for other paths. */
export function pageViews(
  on: Viewed,
): (request: IncomingMessage, url: URL) => Reply | Promise<Reply> | null {
  const history = new AgentHistory(on);
  const node = on.node.name;
  let page: Reply | undefined;
  return ({ method }, { pathname, searchParams }) => {
    if (!PATHS.includes(pathname)) return null;
    if (!VIEW_METHODS.includes(method!))
      return notAllowed(VIEW_METHODS, { message: 'views are read with GET' });
    if (pathname === '/') return FROM_ROOT;
    if (pathname === `${PAGE}/`) return TO_PAGE;
    if (pathname === `${PAGE}/items`)
      return [200, itemNames(on, history, searchParams.getAll('election'))];
    if (pathname === `${PAGE}/history`)
      return historyView(on, searchParams, true).then((json) => [200, json, JSON_TEXT]);
    if (pathname !== PAGE) return [200, history.json(searchParams.get('known')), JSON_TEXT];
    return (page ??= pageReply({
      view: 'live',
      source: 'agent',
      node,
      cluster: on.backend.settings.cluster,
    }));
  };
}

function itemNames(
  { jobs }: Viewed,
  history: AgentHistory,
  elections: readonly string[],
): ItemNames {
  return Object.fromEntries(
    elections.flatMap((election) => {
      const own = jobs.itemOf(election);
      const item = own === null ? history.followedItemOf(election) : itemText(own.item);
      return item === undefined ? [] : [[election, item]];
    }),
  );
}
