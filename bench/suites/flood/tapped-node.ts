import { Keys } from '../../../src/platform/storage/keys.ts';
import { createUdpTransport } from '../../../src/platform/network/udp-socket.ts';
import type { Address } from '../../../src/common/address.ts';
import type { ClusterNode } from '../../../src/cluster-node.ts';
import { checkedSettings, openNode } from '../../../src/startup/create-node.ts';
import type { NodeOptions } from '../../../src/options/options.ts';
import type { Transport } from '../../../src/transport/transport.ts';

/** Sees datagrams as they are on the network. */
export interface Taps {
  onSend?(datagram: Uint8Array, to: Address): void;
  onAccepted?(datagram: Uint8Array, from: Address): void;
}

/**
 * Opens a node, and shows what it sends and what it accepts.
 *
 * @param key 32 random bytes.
 */
export async function openTapped(
  options: NodeOptions,
  key: Uint8Array,
  taps: Taps,
): Promise<ClusterNode> {
  const settings = await checkedSettings(options);
  const keys = await Keys.find({ keys: [key] }, settings.cluster);
  let arriving: Uint8Array = new Uint8Array();
  const onNetwork = (udp: Transport): Transport => ({
    open: (handlers) =>
      udp.open({
        ...handlers,
        onDatagram: (bytes, from) => {
          arriving = bytes;
          handlers.onDatagram(bytes, from);
        },
      }),
    send: (bytes, to) => {
      taps.onSend?.(bytes, to);
      udp.send(bytes, to);
    },
    probe: (bytes, to) => {
      taps.onSend?.(bytes, to);
      udp.probe(bytes, to);
    },
    close: () => udp.close(),
  });
  const accepting = (transport: Transport): Transport => ({
    open: (handlers) =>
      transport.open({
        ...handlers,
        onDatagram: (bytes, from) => {
          taps.onAccepted?.(arriving, from);
          handlers.onDatagram(bytes, from);
        },
      }),
    send: (bytes, to) => transport.send(bytes, to),
    probe: (bytes, to) => transport.probe(bytes, to),
    close: () => transport.close(),
    get counters() {
      return transport.counters ?? {};
    },
  });
  const { node } = await openNode(settings, options, () => {
    const udp = onNetwork(createUdpTransport(settings));
    return accepting(keys!.seal(udp, 'require'));
  });
  return node;
}
