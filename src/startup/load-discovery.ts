import type * as Module from '../platform/discovery/discovery.ts';

/** Multicast is loaded only by a node that looks for its cluster on the local network. */
export const loadDiscovery = (): Promise<typeof Module> =>
  import('../platform/discovery/discovery.ts');
