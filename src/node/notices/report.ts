import { majorityOf } from '../../common/majority.ts';
import type { Member } from '../../common/member.ts';
import { isVisitor } from '../../common/names/visitors.ts';
import { applicationOf } from '../../common/tags/sibling-tag.ts';
import { type IsDelisted, replacedReplicas } from '../replicas/replaced.ts';

/** Each member that was addressed is in `reached` or in `missed`. All lists are sorted by name. */
export interface BroadcastResult {
  /** These members have called their listeners of the topic, if they had any. */
  readonly reached: readonly string[];
  /** Those of `reached` that have called a listener of the topic, even one that threw. */
  readonly heard: readonly string[];
  /** These have not confirmed the notice. They may have got it all the same, or still get it. */
  readonly missed: readonly string[];
  /**
   * Set on a notice to all if no seed has answered this node, or it has not met a majority of its
   * voters. It may be the first to run, or else `missed` lacks the members that it does not know.
   */
  readonly mayBeCutOff?: true;
}

/** What a sender knew of its cluster when it queued a notice. */
export interface Audience {
  /** Sorted by name. */
  readonly members: readonly Member[];
  readonly voters: readonly string[];
  /** No seed had answered, or the list of members was still on its way. */
  readonly isPartial: boolean;
}

/** A notice's addressees, and the applications that have confirmed it. */
export interface Delivery {
  readonly to: ReadonlySet<string> | undefined;
  /** By name: whether a listener was called. */
  readonly confirmed: Map<string, boolean>;
}

export function reportOf(
  { to, confirmed }: Delivery,
  audience: Audience,
  isDelisted: IsDelisted,
): BroadcastResult {
  const { members, isPartial } = audience;
  const unmet = unmetVoters(audience);
  const missed = new Set(to ?? [...addresseesOf(members, isDelisted), ...unmet]);
  const reached: string[] = [];
  const heard: string[] = [];
  for (const member of members) {
    const hasHeard = confirmed.get(applicationOf(member));
    if (hasHeard === undefined || !missed.delete(member.name)) continue;
    reached.push(member.name);
    if (hasHeard) heard.push(member.name);
  }
  const mayBeCutOff = to === undefined && (isPartial || unmet.length > 0);
  return { reached, heard, missed: [...missed].sort(), ...(mayBeCutOff && { mayBeCutOff }) };
}

/** Failed members count, or a sender that is cut off would see success. */
function addresseesOf(members: readonly Member[], isDelisted: IsDelisted): string[] {
  const gone = replacedReplicas(members, isDelisted);
  for (const { name, state } of members) if (state === 'left' || isVisitor(name)) gone.add(name);
  return members
    .filter((member) => !gone.has(member.name) && !gone.has(applicationOf(member)))
    .map(({ name }) => name);
}

/**
 * The voters that a node has not met since its start. They are all that it knows of a cluster from
 * which it is cut off. None once it has met a majority, and so has that cluster's list of members.
 */
function unmetVoters({ members, voters }: Audience): string[] {
  const unmet = voters.filter((voter) => !members.some(({ name }) => name === voter));
  return voters.length - unmet.length < majorityOf(voters.length) ? unmet : [];
}
