import { createSocket } from 'node:dgram';
import { type Address, familyOf } from '../../common/address.ts';
import { addressOf, endpointOf, numericLookup } from './udp-address.ts';
import type { Zones } from '../../transport/zones.ts';

/**
 * Returns the address of this host from which packets to `to` leave. Connecting a UDP socket asks
 * the system's routing table and sends nothing. It takes about 0.1 ms.
 *
 * @param zones The interfaces for link-local addresses.
 * @returns An address whose port has no meaning; null if there is no route to `to`.
 */
export function sourceAddress(to: Address, zones: Zones): Promise<Address | null> {
  const family = familyOf(to);
  const socket = createSocket({ type: family === 6 ? 'udp6' : 'udp4', lookup: numericLookup });
  return new Promise((resolve) => {
    const end = (source: Address | null): void => {
      socket.removeAllListeners('error').on('error', () => {});
      socket.close();
      resolve(source);
    };
    socket.on('error', () => end(null));
    const { host, port } = endpointOf(family, to, zones);
    socket.connect(port, host, (error?: Error) =>
      end(error == null ? addressOf(socket.address()) : null),
    );
  });
}
