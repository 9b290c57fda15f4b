import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { isObject } from '../../client/agent-client.ts';
import { endpointOf } from '../../control/named-pipes.ts';

export interface AgentAnswer {
  /** 0 if there was no answer. */
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** Never rejects: to the client of a lease, an error and silence are the same. */
export type AskAgent = (
  method: string,
  path: string,
  giveUp: AbortSignal,
  body?: object,
) => Promise<AgentAnswer>;

export function askAgentAt(socket: string): AskAgent {
  return async (method, path, signal, body) => {
    try {
      const response = await new Promise<IncomingMessage>((answered, failed) => {
        request({ socketPath: endpointOf(socket), method, path, agent: false, signal }, answered)
          .on('error', failed)
          .end(body === undefined ? undefined : JSON.stringify(body));
      });
      const parsed: unknown = JSON.parse((await text(response)) || '{}');
      return { status: response.statusCode!, body: isObject(parsed) ? parsed : {} };
    } catch {
      return { status: 0, body: {} };
    }
  };
}
