import { hash32 } from './hash.ts';

/**
 * Orders ids for a key, in the same way on every node, without communication. Different keys have
 * independent orders, which spreads many keys evenly.
 *
 * @see Thaler, Ravishankar, "Using Name-Based Mappings to Increase Hit Rates" (1998).
 */
export function compareRendezvous(key: string, a: string, b: string): number {
  const difference = rendezvous(key, a) - rendezvous(key, b);
  if (difference !== 0) return difference;
  return a < b ? -1 : a > b ? 1 : 0;
}

function rendezvous(key: string, id: string): number {
  return hash32(id, hash32(key));
}
