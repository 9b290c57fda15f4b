import { linkDownText } from '../../common/text/voter-text.ts';
import type { NodeBackend } from '../../node/backend.ts';

/**
 * Describes the broken links between the voters and this node or `to`, to explain a refused
 * handover, which needs a majority that hears both. Finding a link down takes a few renewal times.
 */
export async function brokenLinksOfHandover(
  backend: NodeBackend,
  to: string,
): Promise<readonly string[]> {
  const { name: self } = backend.settings;
  const isAlive = (node: string): boolean =>
    backend.members().some(({ name, state }) => name === node && state === 'alive');
  if (to === self || !isAlive(to)) return [];
  const voters = backend.voterNames().filter(isAlive);
  const [own, ofSuccessor] = await Promise.all([
    backend.testReach(voters, [self]),
    backend.testReach([to], voters),
  ]);
  const unreached = voters.filter((voter) => own.get(voter)!.length === 0);
  // A voter that this node does not reach cannot be asked about its other links.
  const unreachedBySuccessor = voters.filter(
    (voter) => !unreached.includes(voter) && !ofSuccessor.get(to)!.includes(voter),
  );
  return [
    ...unreached.filter(isAlive).map((voter) => linkDownText(self, voter)),
    ...unreachedBySuccessor.map((voter) => linkDownText(to, voter)),
  ];
}
