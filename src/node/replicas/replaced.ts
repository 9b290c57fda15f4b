import { type Address, hostOf, portOf } from '../../common/address.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { areSiblings } from '../../common/names/siblings.ts';
import { byStart, givenName, readReplicaTag } from '../../common/replicas.ts';

/** Whether the seeds, which list every running replica (A15), have dropped this address. */
export type IsDelisted = (address: Address) => boolean;

/**
 * The failed replicas that others have replaced, and their siblings. Their names never return.
 * This is good enough for a report. A vote needs the proof of `EndedVoters`.
 */
export function replacedReplicas(members: readonly Member[], isDelisted: IsDelisted): Set<string> {
  const failed = members.filter(({ state }) => state === 'failed');
  if (!failed.some(isReplica)) return new Set();
  const replicas = members.filter(isReplica);
  const running = replicas.filter(isRunning);
  const givenNames = new Map(running.map((one) => [givenName(one.name), one]));
  // Replicas may all be given one name, and then a namesake is no successor.
  const areNamesDistinct = running.length > 1 && givenNames.size === running.length;
  const isReplaced = ({ name, address }: Member): boolean => {
    const isLater = (other: Member): boolean => byStart(name, other.name) < 0;
    if (isDelisted(address)) return true;
    if (replicas.some((one) => one.address === address && (isRunning(one) || isLater(one))))
      return true;
    const namesake = areNamesDistinct ? givenNames.get(givenName(name)) : undefined;
    // Replicas side by side on a host share its name, and differ in their ports.
    return (
      namesake !== undefined && isLater(namesake) && portOf(namesake.address) === portOf(address)
    );
  };
  const replaced = new Set(failed.filter((one) => isReplica(one) && isReplaced(one)));
  for (const sibling of failed.filter((one) => !isReplica(one))) {
    const own = replicas.filter(
      ({ name, address }) =>
        hostOf(address) === hostOf(sibling.address) && areSiblings(name, sibling.name),
    );
    if (own.length > 0 && own.every((one) => one.state === 'left' || replaced.has(one)))
      replaced.add(sibling);
  }
  return new Set([...replaced].map(({ name }) => name));
}

const isReplica = ({ tags }: Member): boolean => readReplicaTag(tags) !== null;
