import { ms } from '../../src/common/clocks.ts';
import type { MembershipChange } from '../../src/membership/host.ts';
import { type Ack, Kind } from '../../src/membership/wire/messages.ts';
import type { Message, MessageTransport } from '../../src/transport/message-transport.ts';
import type { Violations } from './invariants.ts';

/** A mass-failure probe pings each member eight times, or seven if a timer is late. */
const PINGS_MIN = 6;
const TOLERANCES_MIN = 1.5;

/** The pings to one member since its last ack. */
interface Silence {
  pings: number;
  /** On the sender's clock. */
  firstPingUs: number;
  lastSeq: number;
  /** The instance that sent the last ack; null if none has come. */
  ackBoot: number | null;
}

interface Options {
  readonly node: string;
  readonly toleranceUs: number;
  readonly violations: Violations;
  /** True time. */
  readonly nowUs: () => number;
  /** The monotonic clock of the process. */
  readonly localUs: () => number;
}

/**
 * Checks the verdicts of one process's mass-failure probes (member.M13) against the messages that
 * have really passed its socket.
 */
export class AbsenceCheck {
  readonly #options: Options;
  /** By member. */
  readonly #silences = new Map<string, Silence>();

  constructor(options: Options) {
    this.#options = options;
  }

  /** The same transport, with this check listening in. */
  tap(wire: MessageTransport): MessageTransport {
    return {
      open: (handlers) =>
        wire.open({
          ...handlers,
          onMessage: (message, from) => {
            // The node runs overdue timers first, so it may give a verdict before it reads this.
            handlers.onMessage(message, from);
            if (message.kind === Kind.ack) this.#onAck(message);
          },
        }),
      send: (message, to) => {
        this.#onSent(message);
        wire.send(message, to);
      },
      probe: (message, to) => {
        this.#onSent(message);
        wire.probe(message, to);
      },
      close: () => wire.close(),
      get counters() {
        return wire.counters;
      },
    };
  }

  /** Call this as the node reports the change, and not after its transition. */
  onChange(change: MembershipChange): void {
    if (change.type !== 'member' || change.isAbsent !== true) return;
    const { node, toleranceUs, violations, nowUs, localUs } = this.#options;
    const { name, boot } = change.after;
    const { pings, firstPingUs, ackBoot } = this.#silenceOf(name);
    // The acks of another instance say nothing about this one.
    if (ackBoot !== null && ackBoot !== boot) return;
    const silentUs = pings === 0 ? 0 : localUs() - firstPingUs;
    violations.check(
      'member.M13',
      pings >= PINGS_MIN && silentUs >= TOLERANCES_MIN * toleranceUs,
      nowUs(),
      () =>
        `${node} declared ${name} failed for missing a mass-failure probe, after only ${pings} unanswered pings in ${Math.round(ms(silentUs))} ms`,
    );
  }

  #onSent(message: Message): void {
    if (message.kind !== Kind.ping) return;
    const silence = this.#silenceOf(message.target);
    if (silence.pings === 0) silence.firstPingUs = this.#options.localUs();
    silence.pings += 1;
    silence.lastSeq = message.seq;
  }

  /** Only the last ping counts, because a node cannot verify the ack of one that it has given up. */
  #onAck({ from, boot, seq }: Ack): void {
    const silence = this.#silences.get(from);
    if (silence?.lastSeq !== seq) return;
    silence.pings = 0;
    silence.ackBoot = boot;
  }

  #silenceOf(member: string): Silence {
    return this.#silences.getOrInsert(member, {
      pings: 0,
      firstPingUs: 0,
      lastSeq: -1,
      ackBoot: null,
    });
  }
}
