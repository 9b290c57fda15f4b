import type { Address } from '../../src/common/address.ts';
import type { Payload } from '../run/transports.ts';
import type { Machine, Process } from './machine.ts';

/** The process that sent a datagram from a connected socket. It learns when the port is closed. */
export interface Prober {
  readonly machine: Machine;
  readonly process: Process;
}

export interface Datagram {
  readonly kind: 'datagram';
  readonly to: Address;
  readonly from: Address;
  readonly payload: Payload;
  readonly prober: Prober | null;
}

/** An entry in the event queue of a world. */
export type Event =
  | Datagram
  | { readonly kind: 'timer'; readonly machine: Machine; readonly process: Process }
  | { readonly kind: 'act'; readonly act: () => void };
