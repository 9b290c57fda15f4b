import { DRAIN_MAX_MS, type Granted } from '../../../src/admin/leases/lease-broker.ts';
import type { Line } from '../../../src/admin/line.ts';
import { SCHEDULE_OPTIONS } from '../../../src/api/jobs/jobs.ts';
import { isShortText } from '../../../src/common/text/short-text.ts';
import * as is from '../../../src/node/options/arguments.ts';
import type { RunOptions } from '../../exec/run-flags.ts';
import { JOBS_MAX, type Table, type Trouble } from '../cluster/table.ts';
import { CRONTAB_NAME_MAX } from '../file/names.ts';

/*
 * How `crontab --agent` talks to its agent. The agent keeps the schedules, where an idle line costs
 * no request, and lends a line's lease only for a run. The client posts each message to the route,
 * and the answer to `open` is the stream of the agent's messages.
 */

/** The client posts at least this often. */
export const BEAT_MS = 1_000;

export type ToAgent = { readonly election: string; readonly client: string } & Told;

export type Told =
  | { readonly type: 'open'; readonly options: RunOptions; readonly drainMs: number }
  /** Without `table`, the last one stays. */
  | { readonly type: 'offer'; readonly table?: Table; readonly trouble: Trouble | null }
  | { readonly type: 'leave'; readonly how: 'finish' | 'stop' }
  | { readonly type: 'started'; readonly id: string }
  /** The client revokes the lease after this. `error` is null if the run is done. */
  | {
      readonly type: 'ended';
      readonly id: string;
      readonly error: string | null;
      readonly isInterrupted: boolean;
    };

export interface RunOrder extends Granted {
  readonly form: string;
  readonly dueMs: number;
  readonly attempt: number;
  readonly manual: boolean;
}

export type FromAgent =
  | ({ readonly type: 'run' } & RunOrder)
  /** The run has timed out, or is cancelled. */
  | { readonly type: 'stop'; readonly id: string }
  /** For the log, and for `--on-failure`. */
  | { readonly type: 'line'; readonly line: Line }
  /** The answer to `leave`, once no run is left. */
  | { readonly type: 'left' };

const fits = (value: unknown, schema: Readonly<Record<string, is.Rule>>): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(schema).every(([key, rule]) => rule(Reflect.get(value, key)) === null);

const such = (isFit: (value: unknown) => boolean): is.Rule => is.rule(isFit, 'is not valid');
const short = such(isShortText);
const LINE = { name: is.name, cron: is.text, timeZone: is.text, form: is.name };
const TABLE = {
  digest: such((digest) => /^\w{1,32}$/.test(String(digest))),
  lines: such(
    (lines) =>
      Array.isArray(lines) && lines.length <= JOBS_MAX && lines.every((line) => fits(line, LINE)),
  ),
};
const RUN_OPTIONS: readonly string[] = ['guarantee', 'maxLateMs', 'timeoutMs', 'retries'];

const FIELDS: Readonly<Record<string, Readonly<Record<string, is.Rule>>>> = {
  open: {
    drainMs: is.whole(0, DRAIN_MAX_MS),
    options: such(
      (options) =>
        fits(options, {}) &&
        Object.entries(options as object).every(
          ([key, value]) =>
            RUN_OPTIONS.includes(key) && SCHEDULE_OPTIONS[key as keyof RunOptions](value) === null,
        ),
    ),
  },
  offer: {
    table: such((table) => table === undefined || fits(table, TABLE)),
    trouble: such((one) => one === null || fits(one, { problem: is.text, advice: short })),
  },
  leave: { how: is.oneOf('finish', 'stop') },
  started: { id: is.text },
  ended: {
    id: is.text,
    error: such((error) => error === null || typeof error === 'string'),
    isInterrupted: is.flag,
  },
};

/** Any member of the agent's group can post, and a bad message must not end the agent. */
export function isToAgent(message: unknown): message is ToAgent {
  if (!fits(message, { election: is.name, client: is.name, type: is.name })) return false;
  const { type, election } = message as ToAgent;
  const isKnown = Object.hasOwn(FIELDS, type) && election.length <= CRONTAB_NAME_MAX;
  return isKnown && fits(message, FIELDS[type]!);
}
