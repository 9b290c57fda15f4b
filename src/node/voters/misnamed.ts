import { hostOf, parseAddress } from '../../common/address.ts';
import { type Member, isRunning } from '../../common/member.ts';

type Named = Pick<Member, 'name' | 'address' | 'state'>;

const IS_ADDRESS = /^(?:\d+\.\d+\.\d+\.\d+(?::\d+)?|\[.*\](?::\d+)?|[\da-f]*(?::[\da-f]*){2,})$/i;

const withoutPort = (name: string): string => name.replace(/:\d+$/, '');
const withoutDomain = (name: string): string => name.replace(/\..*/, '');
const withoutSeparators = (name: string): string => name.replace(/[-_.]/g, '');
const lower = (name: string): string => name.toLowerCase();

/** Each step forgives one more kind of difference between two names. */
const DIFFERENCES: readonly (readonly [(name: string) => string, string])[] = [
  [lower, 'letter case counts'],
  [(name) => lower(withoutPort(name)), 'a voter is a name, without a port'],
  [(name) => withoutSeparators(lower(name)), 'the separators differ'],
];

/**
 * Says why no member has the name of this voter, if the name looks like a mistake.
 *
 * @param voters A member that votes already cannot be the one that was meant.
 */
export function likelyCause(
  voter: string,
  voters: readonly string[],
  members: Iterable<Named>,
): string | null {
  const others = [...members].filter(
    (member) => isRunning(member) && !voters.includes(member.name),
  );
  if (IS_ADDRESS.test(voter)) {
    const there = others.find(({ address }) => isAt(voter, address));
    const who = there === undefined ? '' : `, and the member there is named ${there.name}`;
    return `voters are names, not addresses${who}`;
  }
  if (/[,;|]/.test(voter))
    return 'this looks like several names in one; give each voter as a name of its own';
  for (const [simplify, difference] of DIFFERENCES) {
    const meant = others.find(({ name }) => simplify(name) === simplify(voter));
    if (meant !== undefined) return `a member is named ${meant.name}, and ${difference}`;
  }
  const host = (name: string): string => withoutSeparators(withoutDomain(lower(withoutPort(name))));
  const meant = others.find(({ name }) => !IS_ADDRESS.test(name) && host(name) === host(voter));
  if (meant !== undefined) return `a member is named ${meant.name}, and the domain suffix counts`;
  return withoutPort(voter) === voter ? null : 'a voter is a name, without a port';
}

function isAt(voter: string, address: string): boolean {
  const exact = parseAddress(voter);
  if (exact !== null) return exact === address;
  const host = voter.includes(':') && !voter.startsWith('[') ? `[${voter}]` : voter;
  const some = parseAddress(`${host}:1`);
  return some !== null && hostOf(some) === hostOf(address);
}
