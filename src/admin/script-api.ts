import type { ClusterNode } from '../api/cluster-node.ts';
import { BellwetherError } from '../common/errors.ts';
import * as is from '../node/options/arguments.ts';
import { checkElectionName } from '../node/options/election-options.ts';
import { memberLineOf, membersOf } from './commands/control.ts';
import { type Operation, typed } from './leases/operation.ts';
import { JSON_LINES, type LineSource } from './line-stream.ts';
import type { Reply } from './reply.ts';

export const NOTICES = '/v1/notices';
export const SAVED = '/v1/saved';
/** JSON may take six bytes for each byte of the text, and `to` may name hundreds of members. */
export const NOTICE_BODY_MAX = 65_536;
/** Each stream takes a write for each line, and may hold a backlog. */
export const STREAMS_MAX = 256;

export interface NoticeLine {
  readonly from: string;
  readonly topic: string;
  readonly text: string;
}

const openStreams = new WeakMap<ClusterNode, Set<LineSource>>();

function stream(node: ClusterNode, source: LineSource): Reply {
  const open = openStreams.getOrInsert(node, new Set());
  if (open.size >= STREAMS_MAX)
    throw new BellwetherError('ERR_BUSY', `${STREAMS_MAX} streams are open; close some first`);
  const follow: LineSource['follow'] = (write) => {
    const stop = source.follow(write);
    open.add(source);
    return () => {
      open.delete(source);
      stop();
    };
  };
  return [200, { ...source, follow }, JSON_LINES];
}

const receivers = is.rule(
  (to) => Array.isArray(to) && to.every((name) => is.name(name) === null),
  "must be a list of members' names",
);

/** The routes by which scripts send and hear notices, and follow the members and saved values. */
export const SCRIPT_OPERATIONS: Readonly<Record<string, Operation>> = {
  [`POST ${NOTICES}`]: typed<{ topic: string; text?: string; to?: string[] }>({
    takes: { topic: is.name, text: is.text, to: receivers },
    needs: ['topic'],
    run: async ({ node }, { fields: { topic, text, ...options } }) => [
      200,
      await node.broadcast(topic, text, options),
    ],
  }),
  [`GET ${NOTICES}`]: typed<{ topic: string }>({
    takes: { topic: is.name },
    needs: ['topic'],
    run: ({ node }, { fields: { topic } }) =>
      stream(node, {
        first: () => [],
        follow: (write) =>
          node.subscribe(topic, ({ from, text }) =>
            write({ from, topic, text } satisfies NoticeLine),
          ),
      }),
  }),
  [`GET ${SAVED}`]: typed<{ name: string }>({
    takes: { name: is.name },
    needs: ['name'],
    run: ({ node }, { fields: { name } }) => {
      checkElectionName(name); // a stream that has begun cannot report an error
      return stream(node, {
        first: () => [],
        follow: (write) => {
          const values = node.watchSaved(name);
          void (async () => {
            for await (const value of values) write({ value });
          })();
          return () => void values.return!();
        },
      });
    },
  }),
  'GET /v1/members': {
    takes: {},
    run: ({ node }) =>
      stream(node, {
        first: () => membersOf(node),
        follow: (write) => node.on('member', ({ member }) => write(memberLineOf(member))),
      }),
  },
};
