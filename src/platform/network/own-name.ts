import {
  type Address,
  familyOf,
  isLoopback,
  isUnspecified,
  parseAddress,
  portOf,
} from '../../common/address.ts';
import { interfaceAddresses } from './interfaces.ts';

/**
 * Drops this host's IPv6 addresses from those of a name that leads to the IPv4 socket at `bind`.
 * They mean the same node, and would count as seeds that never answer.
 */
export function withoutOwnIPv6(addresses: readonly Address[], bind: Address): readonly Address[] {
  const ipv4 = addresses.filter((address) => familyOf(address) === 4);
  if (familyOf(bind) === 6 || ipv4.length === addresses.length) return addresses;
  const port = portOf(bind);
  const ofHost = addressesOfHost(port);
  const isHere = (address: Address): boolean =>
    portOf(address) === port && (isLoopback(address) || ofHost.includes(address));
  const isOwnName = isUnspecified(bind) ? ipv4.some(isHere) : ipv4.includes(bind);
  return isOwnName ? addresses.filter((one) => familyOf(one) === 4 || !isHere(one)) : addresses;
}

function addressesOfHost(port: number): readonly Address[] {
  return interfaceAddresses()
    .map(({ address, family }) => (family === 'IPv6' ? `[${address}]` : address))
    .flatMap((host) => parseAddress(`${host}:${port}`) ?? []);
}
