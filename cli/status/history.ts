import { type Command, InvalidArgumentError } from 'commander';
import { isObject } from '../../src/admin/ask-agent.ts';
import { listed } from '../../src/common/text/words.ts';
import type { History } from '../../src/history/entries.ts';
import { checkElectionName } from '../../src/options/election-options.ts';
import {
  HISTORY_LIMIT,
  HISTORY_LIMIT_MAX,
  SINCE_RULE,
  sinceMsOf,
} from '../../src/status/history.ts';
import { AgentClient, type ClientFlags, clientCommand } from '../client/agent-client.ts';
import { print, rowsOf } from '../client/client.ts';
import { writeLine } from '../common/output.ts';
import { timeOf } from './status-text.ts';
import { type VisitFlags, addVisitOptions, wantsVisit } from './visit-flags.ts';

interface HistoryFlags extends ClientFlags, VisitFlags {
  readonly since?: string;
  readonly limit?: number;
}

interface Asked {
  readonly name?: string;
  readonly since?: string;
  readonly limit: number;
}

/** The agent waits for slow members for 20 s. */
const TIMEOUT_MS = 30_000;
/** The default with `--since` is higher, so that the answer covers the whole period. */
const SINCE_LIMIT = 1_000;
const MISSING_NAMED = 10;

export function historyCommand(): Command {
  return addVisitOptions(clientCommand('history', { reads: true }))
    .argument('[NAME]', 'only this election, schedule or distribution')
    .option('--since <TIME>', 'how long ago, such as 12h, or a time with its zone', sinceOf)
    .option(
      '--limit <N>',
      `show this many of the newest entries (default: ${HISTORY_LIMIT}; ${SINCE_LIMIT} with --since)`,
      limitOf,
    )
    .action(async (name: string | undefined, flags: HistoryFlags) => {
      if (name !== undefined) checkElectionName(name);
      const { since, limit = since === undefined ? HISTORY_LIMIT : SINCE_LIMIT } = flags;
      const asked = { ...(name && { name }), ...(since && { since }), limit };
      const history = wantsVisit(flags)
        ? await (await import('./visit.ts')).visit(flags, (node) => node.history(asked))
        : await askAgent(flags, asked);
      if (flags.json === true) writeLine(history);
      else for (const line of historyLines(history, asked)) print(line);
    });
}

async function askAgent(flags: ClientFlags, asked: Asked): Promise<History> {
  const query = new URLSearchParams({ ...asked, limit: String(asked.limit) });
  const agent = await AgentClient.find(flags);
  const history = await agent.view<History>(`/history?${String(query)}`, isHistory, TIMEOUT_MS);
  return { ...history, entries: history.entries.map((one) => ({ ...one, at: new Date(one.at) })) };
}

export function historyLines({ entries, missing }: History, asked: Asked): string[] {
  const { name, since, limit } = asked;
  const rows = entries.map((one) => [timeOf(one.at.getTime()), one.name ?? '', one.node, one.text]);
  const lines =
    rows.length > 0
      ? [...rowsOf(rows)]
      : [`Nothing is recorded${name ? ` of '${name}'` : ''}${since ? ' in that time' : ''}.`];
  const more = limit < HISTORY_LIMIT_MAX ? '; --limit shows more' : '';
  if (rows.length >= limit) lines.push(`These are only the newest ${limit}${more}.`);
  if (missing.length === 0) return lines;
  const rest = missing.length - MISSING_NAMED;
  const who = listed(rest > 0 ? [...missing.slice(0, MISSING_NAMED), `${rest} more`] : missing);
  const whose = missing.length === 1 ? 'its' : 'their';
  return [
    ...lines,
    `${who} did not answer (down, cut off, slow or older than 0.6), so ${whose} own runs may be missing.`,
  ];
}

function sinceOf(text: string): string {
  if (sinceMsOf(text, Date.now()) === null) throw new InvalidArgumentError(`It ${SINCE_RULE}.`);
  return text;
}

function limitOf(text: string): number {
  if (!/^[1-9]\d*$/.test(text.trim()))
    throw new InvalidArgumentError('It must be a whole number from 1.');
  return Math.min(Number(text), HISTORY_LIMIT_MAX);
}

const isEntry = (entry: unknown): boolean =>
  isObject(entry) &&
  [entry['node'], entry['text'], entry['name'] ?? ''].every((one) => typeof one === 'string') &&
  !Number.isNaN(Date.parse(String(entry['at'])));

const isHistory = (body: unknown): boolean =>
  isObject(body) &&
  Array.isArray(body['missing']) &&
  Array.isArray(body['entries']) &&
  body['entries'].every(isEntry);
