import { type Address, familyOf, hostOf, parseAddress, portOf } from '../../common/address.ts';
import type { Zones } from '../../transport/zones.ts';

/**
 * The largest number of cached conversions. The addresses are mostly those of a few members. A full
 * cache is emptied.
 */
const CACHE_MAX = 8_192;
const parsed = new Map<string, Address | null>();
/** The last conversion. In a burst from one sender, it saves building and hashing a string. */
const last = { address: '', port: 0, result: null as Address | null };
const endpoints = [4, 6].map(() => new Map<Address, Endpoint>());

/** A host as Node's sockets expect it, and a port. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Converts an address from dgram; null if it cannot be expressed as an `Address`. */
export function addressOf({
  address,
  family,
  port,
}: {
  readonly address: string;
  readonly family: string;
  readonly port: number;
}): Address | null {
  if (port === last.port && address === last.address) return last.result;
  const text = family === 'IPv6' ? `[${address.split('%')[0]}]:${port}` : `${address}:${port}`;
  let known = parsed.get(text);
  if (known === undefined) {
    known = parseAddress(text);
    if (parsed.size >= CACHE_MAX) parsed.clear();
    parsed.set(text, known);
  }
  last.address = address;
  last.port = port;
  last.result = known;
  return known;
}

/** Converts an address for a socket of that family. */
export function endpointOf(family: 4 | 6, to: Address, zones: Zones): Endpoint {
  const kept = endpoints[family === 4 ? 0 : 1]!;
  let endpoint = kept.get(to);
  if (endpoint === undefined) {
    endpoint = {
      host: family === 6 && familyOf(to) === 4 ? `::ffff:${hostOf(to)}` : hostOf(to),
      port: portOf(to),
    };
    if (kept.size >= CACHE_MAX) kept.clear();
    kept.set(to, endpoint);
  }
  const suffix = zones.suffix(to);
  return suffix === '' ? endpoint : { host: endpoint.host + suffix, port: endpoint.port };
}

/**
 * Replaces the DNS look-up of dgram, which would delay each datagram by a tick. Bellwether sends
 * only to numeric addresses, which need none.
 */
export function numericLookup(
  host: string,
  _options: unknown,
  callback: (error: null, address: string, family: number) => void,
): void {
  callback(null, host, host.includes(':') ? 6 : 4);
}
