import { on } from 'node:events';
import type { Agent, IncomingMessage } from 'node:http';
import { JSON_LINES } from './line-stream.ts';
import { endpointOf } from './sockets/named-pipes.ts';

/** Far more than the members of the largest cluster need. */
const ANSWER_MAX_BYTES = 32 * 1_024 * 1_024;

/**
 * Refreshes keep their connection, because a new one waits behind every client that has connected
 * before it. Other requests do not, because they cannot be repeated if the connection is stale.
 */
let refreshes: Agent | undefined;

type Fields = Readonly<Record<string, unknown>>;

/** Why there was no answer. `foreign`: what came is not HTTP with JSON. */
type Failure = 'foreign' | 'denied' | 'silent';

export interface AgentAnswer {
  /** 0 if there was no answer. */
  readonly status: number;
  readonly body: Fields;
  readonly failure?: Failure;
  /** Of a stream: the whole lines that have arrived together. Ends when the connection does. */
  readonly lines?: AsyncIterable<readonly string[]>;
}

/** Never rejects: to the client of a lease, an error and silence are the same. */
export type AskAgent = (
  method: string,
  path: string,
  giveUp: AbortSignal,
  body?: object,
) => Promise<AgentAnswer>;

export const isObject = (body: unknown): body is Fields =>
  typeof body === 'object' && body !== null;

/**
 * The one HTTP client for agents. It does not use `fetch`, which gives up after five minutes,
 * refuses some ports, and knows no Unix sockets.
 *
 * @param at The path of a socket, or `http://HOST:PORT`.
 */
export function askAgentAt(at: string): AskAgent {
  // Load `node:http` only here, because most guards never ask an agent.
  const http = process.getBuiltinModule('node:http');
  const kept = (refreshes ??= new http.Agent({ keepAlive: true }));
  return async (method, path, signal, body) => {
    try {
      const [url, where] = at.startsWith('http://')
        ? [`${at}${path}`, {}]
        : // Without a `servername`, Node.js compiles a costly pattern to test the host for IPv6.
          [`http://agent${path}`, { socketPath: endpointOf(at), servername: '' }];
      const send = (agent: Agent | false): Promise<IncomingMessage> =>
        new Promise((answered, failed) => {
          http
            .request(url, { ...where, method, agent, signal }, answered)
            .on('error', failed)
            .end(body === undefined ? undefined : JSON.stringify(body));
        });
      const isRefresh = method === 'PUT' && body === undefined;
      const response = await (isRefresh ? send(kept).catch(() => send(false)) : send(false));
      const status = response.statusCode!;
      if (response.headers['content-type'] === JSON_LINES && path.startsWith('/v1/'))
        return { status, body: {}, lines: linesOf(response) };
      const fields = status === 204 ? {} : await jsonOf(response);
      return isObject(fields) ? { status, body: fields } : noAnswer('foreign');
    } catch (error) {
      const code = String((error as NodeJS.ErrnoException).code);
      if (error instanceof SyntaxError || code.startsWith('HPE_')) return noAnswer('foreign');
      return noAnswer(code === 'EACCES' ? 'denied' : 'silent');
    }
  };
}

const noAnswer = (failure: Failure): AgentAnswer => ({ status: 0, body: {}, failure });

async function* linesOf(response: IncomingMessage): AsyncGenerator<readonly string[]> {
  let rest = '';
  // Iterating the response itself would drop what it has buffered when the connection breaks.
  const parts = on(response.setEncoding('utf8'), 'data', { close: ['close'] });
  try {
    for await (const [part] of parts as AsyncIterable<[string]>) {
      const lines = (rest + part).split('\n');
      rest = lines.pop()!;
      if (rest.length > ANSWER_MAX_BYTES) return;
      yield lines;
    }
  } catch {
    // A stream has no orderly end, so a broken connection says no more than a closed one.
  }
}

async function jsonOf(response: IncomingMessage): Promise<unknown> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > ANSWER_MAX_BYTES) return null;
    parts.push(part);
  }
  return JSON.parse(Buffer.concat(parts).toString('utf8'));
}
