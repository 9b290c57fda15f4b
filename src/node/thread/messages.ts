import { BellwetherError, type ErrorCode, type ErrorDetails } from '../../common/errors.ts';
import { messageOf } from '../../common/call-safely.ts';
import type { Logger } from '../../common/logger.ts';
import type { Member } from '../../common/member.ts';
import type { Standby } from '../../common/handover.ts';
import type { LeaderBelief } from '../../election/candidate/beliefs.ts';
import type { LostReason } from '../../election/host.ts';
import type { ClockReport } from '../../election/session/voter-clock.ts';
import type { SelfState } from '../../membership/host.ts';
import type { NodeEvents } from '../events/types.ts';
import type {
  BlockingCalls,
  Inspection,
  NodeNotification,
  NodeCommands,
  NodeRequests,
} from '../backend.ts';
import type { Slot } from './shared-memory.ts';

/** After these commands, the health in shared memory may be outdated for their caller. */
export const SETS_HEALTH = ['beginClosing', 'changeJobList'] as const;

/** The part of the node's state that applies to all elections. */
export interface ClusterView {
  readonly voters: readonly string[];
  readonly hasQuorum: boolean;
  readonly silentVoters: readonly string[];
  /** Why no election is possible. */
  readonly obstacle: 'no-quorum' | 'recovering' | null;
  /** The voters answer, but too few of them can record a term. */
  readonly isUnelectable: boolean;
  readonly longestLeaseMs: number;
  readonly cordonReason: string | null;
  readonly clocks: ReadonlyMap<string, ClockReport>;
}

/** The node's view of one election. */
export interface NameView extends LeaderBelief {
  readonly since: number;
  /** Whether the voters send this node news of the name. */
  readonly isCurrent: boolean;
  /** Null unless this node leads. */
  readonly standby: Standby | null;
}

export type Question = readonly ['view', method: keyof BlockingCalls, args: unknown[]];

export type Order =
  | readonly ['command', method: keyof NodeCommands, args: unknown[]]
  /** `signalAt`: which argument was an AbortSignal; −1: none. */
  | readonly ['request', method: keyof NodeRequests, args: unknown[], id: number, signalAt: number]
  | readonly ['abort', id: number];

/** A structured clone of an error would lose its class and its properties. */
export interface PackedError {
  readonly message: string;
  readonly stack: string | undefined;
  readonly code: unknown;
  /** Only a `BellwetherError` has them. */
  readonly details: ErrorDetails | undefined;
  readonly cause: PackedError | 'signal' | undefined;
}

export type CallResult =
  | readonly ['value', unknown]
  /** `signal`: the reason of the call's signal, which stays with the application. */
  | readonly ['error', PackedError | 'signal'];

export type ThreadMessage =
  | readonly ['notification', notification: NodeNotification]
  /** These three take the place of the notification, because the application's thread needs more. */
  | readonly ['elected', name: string, term: number, slot: Slot]
  | readonly ['lost', name: string, term: number, reason: LostReason, leaseEndUs: number]
  | readonly ['halted', last: Inspection | undefined]
  /**
   * The node has obeyed `releaseInPartition`, so later news of that name is of a later campaign.
   */
  | readonly ['released', name: string]
  /** A name stands for a member that is forgotten. */
  | readonly ['members', changes: readonly (Member | string)[], state: SelfState]
  | readonly ['cluster', view: ClusterView]
  | readonly ['name', name: string, view: NameView | null]
  | readonly ['settled', id: number, result: CallResult]
  | readonly ['event', event: keyof NodeEvents, payload: unknown]
  | readonly [
      'log',
      level: keyof Logger,
      facts: object,
      text: string,
      err?: PackedError | 'signal',
    ];

/** The application's end. Orders and questions reach the node in the order of their calls. */
export interface ApplicationChannel {
  /** False for a simulated thread, which runs in the order of the calls. */
  readonly isParallel: boolean;
  /** Whether many orders wait for the node's thread. */
  isBehind(): boolean;
  /** @param mayWait It may wait for the next order, at most until the end of this turn's microtasks. */
  send(order: Order, mayWait?: boolean): void;
  /** Waits for the node. @returns `gone` if its thread has ended, `silent` if that has stalled. */
  ask(question: Question): CallResult | 'gone' | 'silent';
  /** Takes the messages that have arrived, or a batch of them, without waiting. */
  take(): ThreadMessage[];
  close(): void;
}

/** The node's end. */
export interface NodeChannel {
  /**
   * May collect the messages of one step. They arrive before the answer to a later question.
   *
   * @param mayWait It may also wait a few milliseconds for the next message.
   */
  post(message: ThreadMessage, mayWait: boolean): void;
}

export function packError(error: unknown, signal?: AbortSignal): PackedError | 'signal' {
  if (signal?.aborted === true && error === signal.reason) return 'signal';
  const { stack, code, cause } = Object(error) as Partial<BellwetherError>;
  return {
    message: messageOf(error),
    stack,
    code,
    details: error instanceof BellwetherError ? error.details : undefined,
    cause: cause === undefined ? undefined : packError(cause, signal),
  };
}

export function unpackError(packed: PackedError | 'signal', signal?: AbortSignal): unknown {
  if (packed === 'signal') return signal?.reason;
  const { message, stack, code, details, cause } = packed;
  const options = cause === undefined ? {} : { cause: unpackError(cause, signal) };
  if (details !== undefined)
    return new BellwetherError(code as ErrorCode, message, details, options);
  // This error was not meant for the user, so the place where it was thrown matters.
  return Object.assign(new Error(message, options), { stack }, code === undefined ? {} : { code });
}

/** Calls a method of the node by its name. */
export const call = <Calls>(node: Calls, method: keyof Calls, args: readonly unknown[]): unknown =>
  (node[method] as (...all: readonly unknown[]) => unknown).apply(node, args as unknown[]);
