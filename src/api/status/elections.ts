import { type Member, isRunning } from '../../common/member.ts';
import { patternOf } from '../../common/names/election-patterns.ts';
import {
  compareClaims,
  partTag,
  readPartition,
} from '../../election/per-partition/partition-claim.ts';
import type { Survey } from '../../node/elections/survey.ts';
import type { ElectionGroup, ElectionStatus } from './cluster-status.ts';

/** With more groups than this, the smallest become one. */
const GROUPS_MAX = 20;
const REST = '*';

export const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  a.name < b.name ? -1 : 1;

/** The voters' elections, and those of `perPartition`, which live in the members' tags. */
export function allElections(survey: Survey, members: readonly Member[]): ElectionStatus[] {
  const all: ElectionStatus[] = [];
  for (const [name, { leader, term, candidates }] of survey.elections) {
    const reason = leader === null ? survey.reason : null;
    all.push({ name, leader, term, candidates, reason, exclusive: true });
  }
  const running = members.filter(isRunning);
  const prefix = partTag('');
  const keys = new Set(running.flatMap(({ tags }) => Object.keys(tags)));
  for (const key of [...keys].filter((one) => one.startsWith(prefix))) {
    const name = key.slice(prefix.length);
    const parts = running.flatMap((member) => readPartition(member, name) ?? []);
    const candidates = parts.filter((part) => part.isCandidate || part.isLeading).length;
    const [claim] = parts.filter(({ isLeading }) => isLeading).sort(compareClaims);
    const { holder: leader = null, term = 0 } = claim ?? {};
    const reason = leader === null ? 'electing' : null;
    if (candidates > 0) all.push({ name, leader, term, candidates, reason, exclusive: false });
  }
  return all;
}

/**
 * Lists at most `limit` elections, and counts the others in groups. The largest families of names
 * go first, so that `worker` stays visible beside ten thousand `devices/…`.
 */
export function summarise(
  all: readonly ElectionStatus[],
  limit: number,
): { elections: ElectionStatus[]; groups: ElectionGroup[] } {
  if (all.length <= limit) return { elections: [...all].sort(byName), groups: [] };
  const families = new Map<string, ElectionStatus[]>();
  for (const election of all) families.getOrInsert(patternOf(election.name), []).push(election);
  const groups: ElectionGroup[] = [];
  let left = all.length;
  const large = [...families].filter(([pattern, { length }]) => pattern !== REST && length > 1);
  for (const [pattern, family] of large.sort(([, a], [, b]) => b.length - a.length)) {
    if (left <= limit || groups.length === GROUPS_MAX - 1) break;
    groups.push(groupOf(pattern, family));
    families.delete(pattern);
    left -= family.length;
  }
  // What needs attention is the last to be hidden.
  const rest = [...families.values()]
    .flat()
    .sort((a, b) => Number(a.leader !== null) - Number(b.leader !== null) || byName(a, b));
  if (rest.length > limit) groups.push(groupOf(REST, rest.slice(limit)));
  return { elections: rest.slice(0, limit).sort(byName), groups };
}

function groupOf(pattern: string, family: readonly ElectionStatus[]): ElectionGroup {
  const leaders = [...leadsOf(family)].map(([name, count]) => ({ name, count })).sort(byName);
  const led = leaders.reduce((sum, { count }) => sum + count, 0);
  return { pattern, count: family.length, leaderless: family.length - led, leaders };
}

/** How many of these elections each node leads. */
export function leadsOf(elections: readonly ElectionStatus[]): ReadonlyMap<string, number> {
  const leads = new Map<string, number>();
  for (const { leader } of elections)
    if (leader !== null) leads.set(leader, (leads.get(leader) ?? 0) + 1);
  return leads;
}
