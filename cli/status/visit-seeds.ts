import { hostname } from 'node:os';
import { type Address, familyOf } from '../../src/common/address.ts';
import { silentLogger } from '../../src/common/logger.ts';
import { SystemNames } from '../../src/platform/network/name-service.ts';
import { type NameService, Seeds } from '../../src/platform/network/seeds.ts';

/** How long to wait for the first address. A look-up of a `.local` name often takes 5 s. */
const LOOK_UP_WITHIN_MS = 12_000;
/** A name that takes longer than this is not looked up again by the visitor's node. */
const QUICK_MS = 500;

export interface VisitSeeds {
  /** The seeds for the visitor's node. Empty if no name has an address. */
  readonly seeds: readonly string[];
  /** The addresses that are known by now. */
  readonly addresses: readonly Address[];
  /** Returns a sentence for each name that has had no address in time. */
  problems(): readonly string[];
  /** Ends the look-ups that still wait. */
  close(): void;
}

/**
 * Waits until one of the seeds of `--join` has an address. A node does not wait for a slow name,
 * because it can join later, but a visitor would have given up by then.
 *
 * @param family The IP version to prefer. Members listen on IPv4 by default.
 */
export async function lookUpSeeds(
  given: readonly string[],
  names: NameService = new SystemNames(),
  family: 4 | 6 = 4,
): Promise<VisitSeeds> {
  const startMs = performance.now();
  const failures = new Map(given.map((seed) => [seed, 'the name service is too slow']));
  let timer: NodeJS.Timeout | undefined;
  let isWaiting = true;
  const addresses: Address[] = [];
  const seeds = await new Promise<readonly string[]>((resolve) => {
    timer = setTimeout(resolve, LOOK_UP_WITHIN_MS, []);
    const lookUps = given.map(async (seed) => {
      const { listed, reason } = await new Seeds([seed], null, silentLogger, names).list();
      if (listed.length === 0) return void failures.set(seed, reason ?? 'it has no address');
      addresses.push(...listed);
      const isQuick = performance.now() - startMs < QUICK_MS;
      if (isQuick || isWaiting) failures.delete(seed);
      resolve(
        isQuick ? given : given.flatMap((one) => (one === seed ? prefer(family, listed) : one)),
      );
    });
    void Promise.all(lookUps).then(() => resolve([]));
  });
  isWaiting = false;
  clearTimeout(timer);
  return {
    seeds,
    addresses,
    problems: () =>
      [...failures].map(
        ([seed, why]) => `the name ${seed} cannot be looked up (${why}); ${adviceOn(seed)}`,
      ),
    close: () => names.cancel?.(),
  };
}

/** No name server knows the name of many a laptop. */
function adviceOn(seed: string): string {
  const [host = '', port] = seed.split(':');
  return host.toLowerCase() === hostname().toLowerCase()
    ? `it is this machine's name, so use --join localhost${port === undefined ? '' : `:${port}`}`
    : 'check it, or give --join an IP address';
}

/** The addresses of one IP version, if there are any. A single IPv6 seed turns a node to IPv6. */
function prefer(family: 4 | 6, addresses: readonly Address[]): readonly Address[] {
  const fitting = addresses.filter((address) => familyOf(address) === family);
  return fitting.length > 0 ? fitting : addresses;
}
