import { type Member, isRunning } from '../../../src/common/member.ts';

/** The state of a machine's crontab, which it gossips in the tag `~cron:ELECTION`. */
export interface Vote {
  /** The digest of the machine's file; null while the machine is stopping. */
  readonly digest: string | null;
  /** Whether this is the machine that begins the runs. */
  readonly isActive: boolean;
  /** Whether the machine still has runs of lines that it has given up. */
  readonly isFinishing: boolean;
}

export const tagOf = (election: string): string => `~cron:${election}`;

/** The digest, a space, and a letter for each flag. Readers skip what they do not know. */
export const encodeVote = ({ digest, isActive, isFinishing }: Vote): string =>
  `${digest ?? ''} ${isActive ? 'a' : ''}${isFinishing ? 'f' : ''}`;

/** The votes of the running members, by their names. */
export function votesOf(members: readonly Member[], election: string): Map<string, Vote> {
  const votes = new Map<string, Vote>();
  for (const { name, tags } of members.filter(isRunning)) {
    const [digest, flags = ''] = tags[tagOf(election)]?.split(' ') ?? [];
    if (digest === undefined) continue;
    const [isActive, isFinishing] = [flags.includes('a'), flags.includes('f')];
    votes.set(name, { digest: digest || null, isActive, isFinishing });
  }
  return votes;
}

/**
 * Whether a machine may run its file: no other file is on more machines, and in a tie no other
 * one is in force already.
 *
 * @param others The digests of the other running machines.
 * @param incumbent The digest that is in force, or was last; null if that is not known.
 */
export function mayRun(own: string, others: readonly string[], incumbent: string | null): boolean {
  const counts = new Map<string | null, number>();
  for (const digest of [own, ...others]) counts.set(digest, (counts.get(digest) ?? 0) + 1);
  const most = Math.max(...counts.values());
  return counts.get(own) === most && (own === incumbent || counts.get(incumbent) !== most);
}
