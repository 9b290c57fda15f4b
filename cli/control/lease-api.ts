import { ms } from '../../src/common/clocks.ts';
import { BellwetherError } from '../../src/common/errors.ts';
import { listed } from '../../src/common/words.ts';
import { show } from '../../src/options/describe.ts';
import { optionsError } from '../../src/options/election-options.ts';
import { REPORT } from './client-schedules.ts';
import type { Viewed } from './control.ts';
import { DRAIN_MAX_MS, type LeaseBroker } from './lease-broker.ts';

/** The longest wait of a grant or a watch. */
export const WAIT_MAX_MS = 3_600_000;

export interface Lending extends Viewed {
  readonly leases: LeaseBroker;
}

/** What `GET /v1/agent` answers. */
export interface AgentFacts {
  readonly name: string;
  readonly cluster: string;
  readonly leaseMs: number;
  readonly stopMs: number;
}

export interface LeaseRequest {
  readonly method: string;
  readonly url: URL;
  readonly body: string;
  /** Aborts if the client closes the connection before it has the answer. */
  readonly hangUp: AbortSignal;
}

/** An answer with the status 204 has no body. */
export type LeaseReply = readonly [status: number, body?: object];

interface Call {
  readonly id: string;
  /** The fields of the body, or those of the query for a GET. */
  readonly fields: Readonly<Record<string, unknown>>;
  readonly hangUp: AbortSignal;
}

interface Operation {
  /** The fields that the request may have. */
  readonly takes: readonly string[];
  readonly run: (on: Lending, call: Call) => LeaseReply | Promise<LeaseReply>;
}

/** By method and path, as `deploy/openapi.yaml` has them. */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  'POST /v1/leases': {
    takes: ['name', 'waitMs', 'lock', 'drainMs', 'schedule'],
    run: async ({ leases, elections }, { fields, hangUp }) => {
      const name = textOf('name', fields['name']);
      const waitMs = waitOf(fields['waitMs']);
      const drainMs = millisecondsOf('drainMs', fields['drainMs'], DRAIN_MAX_MS);
      const { lock: isLock = false, schedule: isSchedule = false } = fields;
      if (typeof isLock !== 'boolean')
        throw optionsError(`lock must be true or false; it is ${show(isLock)}`);
      if (typeof isSchedule !== 'boolean')
        throw optionsError(`schedule must be true or false; it is ${show(isSchedule)}`);
      if (elections.includes(name))
        throw new BellwetherError(
          'ERR_BUSY',
          `this agent is itself a candidate for '${name}'; use another name, or start the agent with --no-election`,
        );
      return [201, await leases.grant(name, waitMs, hangUp, { isLock, isSchedule, drainMs })];
    },
  },
  'PUT /v1/leases/{id}': { takes: [], run: ({ leases }, { id }) => [200, leases.refresh(id)] },
  'DELETE /v1/leases/{id}': {
    takes: [],
    run: async ({ leases }, { id }) => {
      await leases.revoke(id);
      return [204];
    },
  },
  'GET /v1/leases/{id}': {
    takes: ['waitMs'],
    run: async ({ leases }, { id, fields: { waitMs }, hangUp }) => {
      const isDigits = typeof waitMs === 'string' && /^\d+$/.test(waitMs);
      const { stop } = await leases.watch(id, waitOf(isDigits ? Number(waitMs) : waitMs), hangUp);
      return stop === undefined ? [204] : [200, { stop }];
    },
  },
  'POST /v1/leases/{id}/step-down': {
    takes: ['ifSuccessor'],
    run: async ({ leases }, { id, fields: { ifSuccessor = false } }) => {
      if (typeof ifSuccessor !== 'boolean')
        throw optionsError(`ifSuccessor must be true or false; it is ${show(ifSuccessor)}`);
      await leases.stepDown(id, ifSuccessor);
      return [204];
    },
  },
  'GET /v1/leases/{id}/saved': {
    takes: [],
    run: async ({ leases }, { id, hangUp }) => {
      const { value, mayBeLost } = await leases.saved(id, hangUp);
      return [200, mayBeLost ? { value, mayBeLost } : { value }];
    },
  },
  'PUT /v1/leases/{id}/saved': {
    takes: ['value'],
    run: async ({ leases }, { id, fields, hangUp }) => {
      const value = textOf('value', fields['value']);
      // JSON can spell half of a surrogate pair, which UTF-8 cannot store.
      if (/\p{Surrogate}/u.test(value)) throw optionsError('value must be valid Unicode');
      await leases.save(id, value, hangUp);
      return [204];
    },
  },
  'POST /v1/schedules': {
    takes: Object.keys(REPORT),
    run: ({ leases }, { fields }) => [200, leases.schedules.take(fields)],
  },
  'GET /v1/time': { takes: [], run: ({ jobs }) => [200, jobs.time()] },
  'GET /v1/agent': {
    takes: [],
    run: ({ port }) => {
      const { name, cluster, election } = port.settings;
      const times = { leaseMs: ms(election.leaseUs), stopMs: ms(election.stopBeforeUs) };
      return [200, { name, cluster, ...times } satisfies AgentFacts];
    },
  },
};

export const isLeasePath = (path: string): boolean => path.startsWith('/v1/');

/** Answers a request to a path below `/v1/`. */
export async function answerLease(on: Lending, request: LeaseRequest): Promise<LeaseReply> {
  const { method, url, hangUp } = request;
  const id = /^\/v1\/leases\/([^/]+)/.exec(url.pathname)?.[1] ?? '';
  const path = url.pathname.replace(/^\/v1\/leases\/[^/]+/, '/v1/leases/{id}');
  const operation = OPERATIONS[`${method} ${path}`];
  if (operation === undefined) return unknownOperation(path);
  try {
    return await operation.run(on, { id, fields: fieldsOf(request, operation.takes), hangUp });
  } catch (error) {
    if (!(error instanceof BellwetherError)) throw error;
    return refusal(error);
  }
}

function unknownOperation(path: string): LeaseReply {
  const all = Object.keys(OPERATIONS);
  const ofPath = all.filter((operation) => operation.endsWith(` ${path}`));
  const [status, known] = ofPath.length > 0 ? [405, ofPath] : [404, all];
  return [status, { code: 'ERR_OPTIONS', message: `use one of: ${known.join(', ')}` }];
}

function refusal({ code, message, details }: BellwetherError): LeaseReply {
  const { reason, holder } = details;
  if (code === 'ERR_LEASE_LOST') return [410, { code, message, reason }];
  if (code === 'ERR_HANDOVER') return [409, { code, message }];
  if (code === 'ERR_CLOSED') return [503, { code, message, reason: 'shutdown' }];
  if (code !== 'ERR_TIMEOUT') return [400, { code, message }];
  return holder === null ? [503, { code, message, reason }] : [409, { code, message, holder }];
}

/** An unknown field is refused: a client that sends `ttlMs` would trust a time that it never got. */
function fieldsOf({ method, url, body }: LeaseRequest, takes: readonly string[]): Call['fields'] {
  const query = Object.fromEntries(url.searchParams);
  const [fields, misplaced] = method === 'GET' ? [query, parse(body)] : [parse(body), query];
  const [stray] = Object.keys(misplaced);
  if (stray !== undefined && takes.includes(stray))
    throw optionsError(`${stray} belongs in the ${method === 'GET' ? 'query' : 'JSON body'}`);
  const unknown = stray ?? Object.keys(fields).find((field) => !takes.includes(field));
  if (unknown === undefined) return fields;
  const hint = /ttl|duration/i.test(unknown)
    ? 'the client does not choose how long a lease lasts: each refresh says it'
    : `this request takes ${listed(takes) || 'none'}`;
  throw optionsError(`there is no field ${show(unknown)}; ${hint}`);
}

function parse(body: string): Call['fields'] {
  // This also drops a byte order mark, which some .NET writers send.
  const text = body.trim();
  if (text === '') return {};
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    parsed = null;
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw optionsError('the body must be a JSON object');
  return parsed as Call['fields'];
}

function textOf(field: string, value: unknown): string {
  if (typeof value === 'string') return value;
  throw optionsError(
    `${field} must be a string; it is ${value === undefined ? 'missing' : show(value)}`,
  );
}

const waitOf = (value: unknown): number => millisecondsOf('waitMs', value, WAIT_MAX_MS);

function millisecondsOf(field: string, given: unknown, mostMs: number): number {
  const value = given === undefined ? 0 : given;
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= mostMs)
    return value;
  throw optionsError(`${field} must be a whole number from 0 to ${mostMs}; it is ${show(value)}`);
}
