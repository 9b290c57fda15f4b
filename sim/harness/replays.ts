import type { Address } from '../../src/common/address.ts';
import { silentLogger } from '../../src/common/logger.ts';
import { createRandom } from '../../src/common/random.ts';
import { SealedTransport } from '../../src/transport/sealing/sealed-transport.ts';
import { clusterKey } from '../../src/transport/sealing/secret.ts';
import type { Transport } from '../../src/transport/transport.ts';
import { DatagramMessageTransport } from '../../src/transport/message-transport.ts';
import { type MessagePath, throughCodec } from '../run/transports.ts';

/** The most datagrams that are recorded. After that, each new one replaces a random one. */
const RECORDED_MAX = 20_000;
/** On average, one datagram in this many is followed by up to `AT_ONCE_MAX` recorded ones. */
const EVERY = 4;
const AT_ONCE_MAX = 3;

const KEY = clusterKey(new Uint8Array(32).fill(1), 'simulated');

/**
 * Sealed datagrams, with an attacker who records all of them and replays any of them later, to any
 * node and from any address. That includes datagrams of instances that have ended.
 */
export function replaying(seed: number): MessagePath & Required<Pick<MessagePath, 'replayed'>> {
  const random = createRandom(seed);
  const recorded: { readonly bytes: Uint8Array; readonly from: Address }[] = [];
  let replayed = 0;
  const record = (bytes: Uint8Array, from: Address): void => {
    if (recorded.length < RECORDED_MAX) recorded.push({ bytes, from });
    else recorded[random.below(RECORDED_MAX)] = { bytes, from };
  };
  return {
    ...throughCodec,
    replayed: () => replayed,
    forgetRecorded: () => void (recorded.length = 0),
    wire: (port) => {
      const transport: Transport = {
        open: async (handlers) => {
          const deliver = (bytes: Uint8Array, from: Address): void =>
            handlers.onDatagram(bytes, from);
          port.listen(
            (payload, from) => {
              deliver(payload as Uint8Array, from);
              if (random.below(EVERY) !== 0 || recorded.length === 0) return;
              for (let count = 1 + random.below(AT_ONCE_MAX); count > 0; count -= 1) {
                const old = recorded[random.below(recorded.length)]!;
                replayed += 1;
                deliver(old.bytes, random.below(2) === 0 ? old.from : from);
              }
            },
            (to) => handlers.onSendFailure(to, 'refused', 'ECONNREFUSED'),
          );
          return { bound: port.address, receiveBufferBytes: null };
        },
        send: (bytes, to) => {
          record(bytes, port.address);
          port.send(bytes, to);
        },
        probe: (bytes, to) => {
          record(bytes, port.address);
          port.probe(bytes, to);
        },
        close: async () => port.listen(null),
      };
      const sealed = new SealedTransport(transport, {
        keys: [KEY],
        sealing: 'require',
        randomBytes: (count) => Uint8Array.from({ length: count }, () => random.below(256)),
        monotonicMs: () => port.nowUs() / 1_000,
        wallMs: () => port.nowUs() / 1_000,
      });
      return new DatagramMessageTransport(sealed, port.cluster, silentLogger);
    },
  };
}
