import { ms } from '../../common/clocks.ts';
import type { NodeDriver } from '../driver/driver.ts';
import { untilStep } from '../driver/until-step.ts';
import { type LinkTest, beginLinkTest } from './shared-tries.ts';

/** By node: the voters that it has just been shown to reach. A voter reaches itself. */
export type Reach = ReadonlyMap<string, readonly string[]>;

/** A test takes four datagrams, and mere loss must not look like a broken link. */
const TRIES = 10;
/** A voter that has been silent towards this node has lost many datagrams already. */
const TRIES_OF_SILENT = 3;
/** Each of its two round trips has two renewal times, as a voter has, but within these bounds. */
const WAIT_MIN_MS = 1_000;
const WAIT_MAX_MS = 8_000;
/** With all their tries, so many nodes take a part of a relay's `OPEN_RELAYS_MAX` only. */
export const NODES_AT_ONCE = 16;

/** How long a link must carry nothing to count as down. */
export const linkWaitMs = (renewUs: number): number =>
  Math.ceil(Math.min(Math.max(4 * ms(renewUs), WAIT_MIN_MS), WAIT_MAX_MS));

/**
 * Tests the links between `nodes` and `voters`. It takes two round trips if all of them work.
 *
 * @param voters They answer this node, so they serve as the relays. This node may be among them.
 * @param isOneEnough Ends the test as soon as each node has reached one voter.
 * @internal
 */
export async function testReach(
  driver: NodeDriver,
  nodes: readonly string[],
  voters: readonly string[],
  isOneEnough = false,
): Promise<Reach> {
  const { name: self, election } = driver.settings;
  const waitMs = linkWaitMs(election.renewUs);
  const reach = new Map(nodes.map((node) => [node, new Set(node === self ? voters : [node])]));
  for (const voter of voters) reach.get(voter)?.add(self);
  const untested = (): (readonly [string, string])[] =>
    [...reach]
      .filter(([, reached]) => !isOneEnough || !voters.some((voter) => reached.has(voter)))
      .flatMap(([node, reached]) =>
        voters.filter((voter) => !reached.has(voter)).map((voter) => [node, voter] as const),
      );
  const tests = new Map<string, LinkTest>();
  const tryLink = (node: string, voter: string): void => {
    const onReached = (): void => {
      reach.get(node)!.add(voter);
      reach.get(voter)?.add(node);
    };
    const key = JSON.stringify([node, voter]);
    tests
      .getOrInsertComputed(key, () => beginLinkTest(driver, node, voter, onReached))
      .tryOnce(waitMs, waitMs / TRIES);
  };
  const isDone = (): boolean => untested().length === 0;
  const isOnlySilentLeft = (): boolean => {
    const { missing } = driver.election.quorum.reachable(driver.runtime.now());
    const isReachedByOthers = (node: string): boolean => reach.get(node)!.size > 1;
    return untested().every(
      ([node, relay]) => relay === self && missing.includes(node) && isReachedByOthers(node),
    );
  };
  for (let left = TRIES; left > 0 && !isDone() && !driver.isClosed; left -= 1) {
    if (isOnlySilentLeft()) left = Math.min(left, TRIES_OF_SILENT);
    driver.run(() => untested().forEach(([node, voter]) => tryLink(node, voter)));
    await untilStep(driver, isDone, waitMs / TRIES);
  }
  for (const test of tests.values()) test.end();
  return new Map(nodes.map((node) => [node, voters.filter((one) => reach.get(node)!.has(one))]));
}
