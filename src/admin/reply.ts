import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { BellwetherError } from '../common/errors.ts';
import { messageOf } from '../common/call-safely.ts';
import { JSON_LINES, type LineSource, streamLines } from './line-stream.ts';

/** The longest body. JSON may take six bytes for each of the 4,096 of a saved value. */
export const BODY_MAX = 32_768;

export const PAGE = '/ui';
/** Load balancers check with any of these. HAProxy's default is OPTIONS. */
export const VIEW_METHODS = ['GET', 'HEAD', 'OPTIONS'];

/** A body that is JSON already. */
export const JSON_TEXT = 'application/json; charset=utf-8';

/** The body is sent as JSON, unless the reply gives another type. For `JSON_LINES` it is a `LineSource`. */
export type Reply = readonly [
  status: number,
  body?: unknown,
  type?: string,
  headers?: OutgoingHttpHeaders,
];
/** @param hangUp Aborts if the client closes the connection before it has the answer. */
export type Answerer = (
  request: IncomingMessage,
  url: URL,
  hangUp: AbortSignal,
) => Reply | Promise<Reply>;

/** The answer to a request with another method than these. */
export const notAllowed = (methods: readonly string[], body: object): Reply => [
  405,
  body,
  'application/json',
  { allow: methods.join(', ') },
];

/** Making a signal takes as long as a refresh, so the requests of a connection share one. */
const hangUps = new WeakMap<object, AbortController>();

export async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  answer: Answerer,
): Promise<void> {
  const hangUp = hangUps.getOrInsertComputed(request.socket, () => new AbortController());
  response.once('close', () => response.writableEnded || hangUp.abort());
  let reply: Reply;
  try {
    const { url = '/' } = request;
    reply = URL.canParse(url, 'http://agent')
      ? await answer(request, new URL(url, 'http://agent'), hangUp.signal)
      : [400, { message: 'the request names no valid path' }];
  } catch (error) {
    if (error instanceof BellwetherError)
      reply = [400, { code: error.code, message: error.message }];
    else reply = [500, { code: 'ERR_INTERNAL', message: messageOf(error) }];
  }
  const [status, body, type = 'application/json', headers] = reply;
  if (status === 204) return void response.writeHead(status).end();
  response.writeHead(status, {
    'content-type': type,
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    ...headers,
  });
  if (type === JSON_LINES) return stream(body as LineSource, response);
  response.end(type === 'application/json' ? `${JSON.stringify(body)}\n` : body);
}

/** A client that has the headers misses no later line. */
function stream(source: LineSource, response: ServerResponse): void {
  const { socket } = response.req;
  // A response that waits behind another one of its connection would never learn of a hang-up.
  if (socket.destroyed || response.socket === null) return void socket.destroy();
  try {
    response.flushHeaders();
    streamLines(source, response);
  } catch {
    socket.destroy(); // the node has closed meanwhile
  }
}

export async function readBody(
  request: IncomingMessage,
  bytesMax = BODY_MAX,
): Promise<string | null> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > bytesMax) return null;
    parts.push(part);
  }
  return Buffer.concat(parts).toString('utf8');
}
