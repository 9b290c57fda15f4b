import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';

type Interfaces = ReturnType<typeof networkInterfaces>;

let known: Interfaces = {};

/**
 * This host's interfaces that are up, by name. If the system refuses, as without a free file
 * descriptor, it returns the last list. That is empty in a sandbox without `AF_NETLINK`.
 */
export function listInterfaces(): Interfaces {
  try {
    known = networkInterfaces();
  } catch {
    // The routing table still tells which address reaches a seed.
  }
  return known;
}

/** The addresses of all interfaces. */
export const interfaceAddresses = (interfaces = listInterfaces()): NetworkInterfaceInfo[] =>
  Object.values(interfaces).flatMap((infos = []) => infos);
