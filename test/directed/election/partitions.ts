import type { Now } from '../../../src/common/clocks.ts';
import type { Member } from '../../../src/common/member.ts';
import {
  type PartitionChange,
  partTag,
  tokenOf,
} from '../../../src/election/per-partition/partition-claim.ts';
import type { Directed } from '../directed.ts';
import { PartitionElection } from '../../../src/election/per-partition/partition-election.ts';

const R_US = 150_000;
const NAME = 'cache';

/** A candidate for the leadership of its part. The script writes its view of the members. */
export class PartitionNode {
  readonly name: string;
  readonly core: PartitionElection;
  readonly changes: PartitionChange[] = [];
  readonly members = new Map<string, Member>();

  constructor(name: string, nowUs = 0) {
    this.name = name;
    this.members.set(name, memberOf(name));
    const setPartition = (election: string, text: string | null): void => {
      const tags = text === null ? {} : { [partTag(election)]: text };
      this.members.set(name, { ...this.members.get(name)!, tags });
    };
    const notify = (change: PartitionChange): void => void this.changes.push(change);
    const host = { members: this.members, setPartition, notify };
    this.core = new PartitionElection({ name, boot: 1 }, R_US, host, now(nowUs));
    this.core.participate(now(nowUs));
  }

  /** What the others read about this node. */
  get self(): Member {
    return this.members.get(this.name)!;
  }

  reads(member: Member, nowUs: number): void {
    const before = this.members.get(member.name) ?? null;
    this.members.set(member.name, member);
    if (before !== member) this.core.onMember(before, member, now(nowUs));
  }
}

const memberOf = (name: string): Member => ({
  name,
  boot: 1,
  incarnation: 1,
  address: name,
  state: 'alive',
  tags: {},
});

const now = (atUs: number): Now => ({ elapsedUs: atUs, leaderUs: atUs, wallMs: 1_800_000_000_000 });

/** Every node reads what all others have said, at one moment. */
const meet = (nodes: readonly PartitionNode[], nowUs: number): void => {
  const said = nodes.map(({ self }) => self);
  for (const node of nodes)
    for (const member of said) if (member.name !== node.name) node.reads(member, nowUs);
};

/**
 * Two candidates and a node that only watches, in one part. One candidate must lead for half a
 * minute, and all must know it. When it releases the name, the other one must lead with a higher
 * term.
 */
function oneOfTwo(): string | null {
  const nodes = ['a', 'b', 'c'].map((name) => new PartitionNode(name));
  meet(nodes, 0);
  for (const { name, core } of nodes)
    if (name === 'c') core.follow(NAME, now(0));
    else core.campaign(NAME, 0, 2 * R_US, now(0));
  const run = (fromUs: number, toUs: number): void => {
    for (let atUs = fromUs; atUs < toUs; atUs += R_US / 10) {
      meet(nodes, atUs);
      for (const { core } of nodes) core.advance(now(atUs));
    }
  };
  run(0, 200 * R_US);
  const elected = nodes
    .flatMap(({ changes }) => changes)
    .filter(({ type }) => type === 'elected').length;
  if (elected !== 1) return `${elected} leaders were elected in a part in which nothing happened`;
  const strangers = nodes.filter(({ core }) => core.leaderOf(NAME) === null);
  if (strangers.length > 0)
    return `${strangers.map(({ name }) => name).join(' and ')} do not know who leads`;
  const first = nodes.find(({ core }) => core.claimOf(NAME) !== null)!;
  const { term } = first.core.claimOf(NAME)!;
  first.core.release(NAME, 'released', now(200 * R_US));
  run(200 * R_US, 210 * R_US);
  const next = nodes[2]!.core.leaderOf(NAME);
  if (next === null) return 'nobody leads after the leader has released the name';
  return next.term > term ? null : `the next leader has term ${next.term} after ${term}`;
}

/**
 * Parts of one node each meet. They began at one moment and by one wall clock, so their terms are
 * equal.
 */
function partsOfOneTerm(names: readonly string[]): string | null {
  const nodes = names.map((name) => new PartitionNode(name));
  for (const { core } of nodes) {
    core.campaign(NAME, 0, 0, now(0));
    core.advance(now(10 * R_US));
  }
  const before = nodes.map(({ core }) => core.claimOf(NAME)!);
  if (before.some((claim) => claim === null || claim.term !== before[0]!.term))
    return 'the leaders of the parts did not begin with the same term';
  for (let round = 0; round < 4; round += 1) meet(nodes, 10 * R_US + round);
  const leading = nodes.map(({ core }) => core.claimOf(NAME)).filter((claim) => claim !== null);
  if (leading.length !== 1)
    return `${leading.length} of ${names.length} nodes lead after the parts have met`;
  if (before.some((claim) => tokenOf(claim) >= tokenOf(leading[0]!)))
    return 'the token of the leader that stayed is not above all earlier ones';
  const lost = nodes.flatMap(({ changes }) => changes).filter(({ type }) => type === 'lost').length;
  return lost === names.length - 1 ? null : `${lost} of ${names.length} leaders gave way`;
}

/** A candidate takes the leader for failed for a moment, as when a suspicion is refuted late. */
function leaderOutOfSight(): string | null {
  const nodes = ['a', 'b'].map((name) => new PartitionNode(name));
  const stableAfterUs = 20 * R_US;
  for (const { core } of nodes) core.campaign(NAME, 0, stableAfterUs, now(0));
  const run = (fromUs: number, toUs: number): void => {
    for (let atUs = fromUs; atUs < toUs; atUs += R_US) {
      meet(nodes, atUs);
      for (const { core } of nodes) core.advance(now(atUs));
    }
  };
  run(0, 50 * R_US);
  const leader = nodes.find(({ core }) => core.claimOf(NAME) !== null)!;
  const other = nodes.find((node) => node !== leader)!;
  other.reads({ ...leader.self, state: 'failed' }, 50 * R_US);
  other.core.advance(now(51 * R_US));
  run(52 * R_US, 53 * R_US);
  return other.changes.some(({ type }) => type === 'elected')
    ? 'a second leader was elected'
    : null;
}

/** Scripts about the leaders of partitions. */
export const PARTITION_SCRIPTS: readonly Directed[] = [
  {
    id: 'merge-with-equal-terms',
    says: 'if parts meet whose leaders have the same term, one leader stays, and its token is above all earlier ones',
    run: () => partsOfOneTerm(['a', 'b']) ?? partsOfOneTerm(['a', 'b', 'c', 'd', 'e']),
  },
  {
    id: 'part-still',
    says: 'if nothing happens in a part, one node is elected and keeps leading',
    run: oneOfTwo,
  },
  {
    id: 'part-blink',
    says: 'if a member takes the leader for failed for a moment, no second leader is elected (part.C2)',
    run: leaderOutOfSight,
  },
];
