import type { Address } from '../common/address.ts';

/** Why the operating system did not send a datagram. */
export type SendFailure = 'unreachable' | 'refused' | 'too-large' | 'other';

/** Callbacks of a transport. They must not throw. */
export interface TransportHandlers {
  /** A datagram arrived. The receiver may keep `bytes`. */
  onDatagram(bytes: Uint8Array, from: Address): void;
  /** A datagram was not sent. */
  onSendFailure(to: Address, failure: SendFailure, detail: string): void;
  /** A limit of the transport was reached. */
  onLimit?(limit: string, value: number): void;
  /** A datagram is from Bellwether but cannot be read: `plain` (not sealed) or `unknown-key`. */
  onUnreadable?(reason: string, from: Address): void;
}

export interface TransportInfo {
  /** The address that the socket is bound to. */
  readonly bound: Address;
  /** Size of the socket's receive buffer; null if there is none. */
  readonly receiveBufferBytes: number | null;
  /** Size of its send buffer, if that is known. */
  readonly sendBufferBytes?: number;
}

/**
 * Sends and receives datagrams, whatever they contain.
 *
 * `send` never throws or blocks, and calls no callback before it returns. A datagram arrives whole,
 * once, several times or never, in any order. Nothing arrives before `open` resolves or after
 * `close` is called. `close` may be called twice.
 */
export interface Transport {
  open(handlers: TransportHandlers): Promise<TransportInfo>;
  send(bytes: Uint8Array, to: Address): void;
  /**
   * Sends from a socket of its own that is connected to `to`, if there are not too many. Only then
   * does the operating system report that nothing listens there (`refused`).
   */
  probe(bytes: Uint8Array, to: Address): void;
  /**
   * Makes the datagram that `send` would send now, so that another process can send it. Without
   * this method, `bytes` is that datagram.
   */
  prepare?(bytes: Uint8Array, to: Address): Uint8Array;
  /** Whether the open socket keeps the process alive, as it does at first. */
  keepProcessAlive?(isOn: boolean): void;
  close(): Promise<void>;
  /** What the transport itself has done and dropped. */
  readonly counters?: Readonly<Record<string, number>>;
}
