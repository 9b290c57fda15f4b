import type { IncomingMessage } from 'node:http';
import type * as is from '../../node/options/arguments.ts';
import type { Viewed } from '../commands/control.ts';
import type { Reply } from '../reply.ts';
import type { LeaseBroker } from './lease-broker.ts';

export interface Lending extends Viewed {
  readonly leases: LeaseBroker;
  /** Answers `CRONTAB_ROUTE`. Only the command line's agent has it. */
  readonly crontabs?: { answer(request: IncomingMessage): Promise<Reply> };
}

/** The fields of the body, or those of the query for a GET. */
export type Fields = Readonly<Record<string, unknown>>;

interface Call<F> {
  readonly id: string;
  readonly fields: F;
  readonly hangUp: AbortSignal;
}

/** One method of one route below `/v1/`. */
export interface Operation<F = Fields> {
  /** The rule of each field that the request may have. */
  readonly takes: is.Schema<F>;
  /** The fields that it must have. */
  readonly needs?: readonly string[];
  run(on: Lending, call: Call<F>): Reply | Promise<Reply>;
}

/** Gives `run` the types of the fields, which `takes` has checked by then. */
export const typed = <F>(operation: Operation<F>): Operation => operation as unknown as Operation;
