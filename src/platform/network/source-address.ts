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
 * @throws If no file descriptor is left, which says nothing about the route.
 */
export function sourceAddress(to: Address, zones: Zones): Promise<Address | null> {
  const family = familyOf(to);
  const socket = createSocket({ type: family === 6 ? 'udp6' : 'udp4', lookup: numericLookup });
  return new Promise((resolve, reject) => {
    const end = (error?: NodeJS.ErrnoException): void => {
      if (error === undefined) resolve(addressOf(socket.address()));
      else if (error.code === 'EMFILE' || error.code === 'ENFILE') reject(error);
      else resolve(null);
      socket.removeAllListeners('error').on('error', () => {});
      socket.close();
    };
    socket.on('error', end);
    const { host, port } = endpointOf(family, to, zones);
    socket.connect(port, host, (error?: Error | null) => end(error ?? undefined));
  });
}
