import { createSocket } from 'node:dgram';
import net from 'node:net';
import { type Address, familyOf, hostOf, isUnspecified } from '../../common/address.ts';
import { addressOf, endpointOf, numericLookup } from './udp-address.ts';
import type { Zones } from '../../transport/zones.ts';
import { interfaceAddresses, listInterfaces } from './interfaces.ts';

/**
 * Returns the address of this host from which packets to `to` leave. Connecting a UDP socket asks
 * the system's routing table and sends nothing. It takes about 0.1 ms.
 *
 * @param zones The interfaces for link-local addresses.
 * @returns An address whose port has no meaning; null if there is no route to `to`.
 * @throws If no file descriptor is left, which says nothing about the route.
 */
export async function sourceAddress(to: Address, zones: Zones): Promise<Address | null> {
  const source = await routedSource(to, zones);
  // Deno only pretends to connect, so its socket keeps the wildcard address.
  return source !== null && isUnspecified(source) ? sourceOnNetworkOf(to) : source;
}

/** Whether this host has the IP address of `address` now. @throws As `sourceAddress`. */
export async function hasAddress(address: Address, zones: Zones): Promise<boolean> {
  const host = hostOf(address);
  // The list of interfaces is slower, and leaves out those without a carrier.
  const source = await sourceAddress(address, zones);
  if (source !== null && hostOf(source) === host) return true;
  // Packets to a secondary address leave from the primary one.
  return interfaceAddresses().some((info) => info.address === host);
}

/** This host's address on the network of `to`; null if `to` is behind a router. */
export function sourceOnNetworkOf(to: Address, interfaces = listInterfaces()): Address | null {
  const type = familyOf(to) === 6 ? 'ipv6' : 'ipv4';
  const own = interfaceAddresses(interfaces).find(({ address, family, cidr }) => {
    if (cidr === null || family.toLowerCase() !== type) return false;
    const network = new net.BlockList();
    network.addSubnet(address, Number(cidr.split('/')[1]), type);
    return network.check(hostOf(to), type);
  });
  return own === undefined ? null : addressOf({ ...own, port: 1 });
}

function routedSource(to: Address, zones: Zones): Promise<Address | null> {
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
