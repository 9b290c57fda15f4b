import { optionsError } from '../options/election-options.ts';
import type { Member, Tags } from '../../common/member.ts';
import {
  BLOCKED_TAG,
  JOBS_TAG,
  MTU_TAG,
  PAYLOAD_TAG,
  SERVICES_TAG,
  SHARE_TAG,
  SPARE_TAG,
  isReservedTag,
} from '../../common/tags/reserved-tags.ts';
import { PARTITION_TEXT_CHARS, partTag } from '../../election/per-partition/partition-claim.ts';
import { TAGS_MAX_BYTES } from '../../membership/limits.ts';
import { tagsBytes, tagsBytesWithReserved } from '../../membership/wire/member-update-type.ts';

/** The longest payload of a leader, in characters. */
export const PAYLOAD_MAX = 128;
const LONGEST_SHARE = '999999';
/**
 * The tag with which a node says whether it is ready to become a voter: `1` or `0`. Observers and
 * nodes without a state directory do not have it, because they can never vote after a change.
 */
export const votersTags = (isDurable: boolean, canBecomeVoter: boolean): Tags =>
  isDurable ? { [SPARE_TAG]: canBecomeVoter ? '1' : '0' } : {};

/**
 * Returns the voters without a state directory, as far as this node knows them. They could not vote
 * any more after a change of the voters (config.P8), also if they are only being restarted.
 */
export function votersWithoutStateDir(
  voters: readonly string[],
  members: ReadonlyMap<string, Member>,
): readonly string[] {
  return voters.filter((name) => {
    const member = members.get(name);
    return member !== undefined && member.tags[SPARE_TAG] === undefined;
  });
}

/** Returns the payload that the leader has published in this term; null if there is none. */
export function payloadOf(tags: Tags, election: string, term: number): string | null {
  const said = tags[PAYLOAD_TAG + election];
  return said !== undefined && said.startsWith(`${term} `) ? said.slice(`${term} `.length) : null;
}

export const haveSamePayloads = (a: Tags, b: Tags): boolean =>
  a === b ||
  Object.keys({ ...a, ...b }).every((key) => !key.startsWith(PAYLOAD_TAG) || a[key] === b[key]);

/**
 * All tags of this node. A leader's payload is a tag, too: it spreads by gossip within a few round
 * trips and takes no election messages. It begins with the term, so that it is not taken for the
 * payload of another term.
 */
export class NodeTags {
  #tags: Tags;
  /** See `votersTags`. */
  voters: Tags = {};
  /** The tag that lists the keys of this node. */
  keys: Tags = {};
  /** Tags that only help to explain things. They give way to all others, so they take no room. */
  hints: Tags = {};
  /** The value of `JOBS_TAG`, which is such a hint too. */
  jobs: string | null = null;
  /** The same for `SERVICES_TAG`. */
  services: string | null = null;
  /** The same for `MTU_TAG`. */
  mtu: string | null = null;
  /** Whether it has `BLOCKED_TAG`, which is a hint too. */
  isBlocked = false;
  /** The forms of a cordon, the longest first. It may use the room of keys that the node lacks. */
  cordon: readonly Tags[] = [];
  /** Has `SIBLING_TAG`, which may use what a cordon leaves of that room. */
  sibling: Tags = {};
  readonly #payloads = new Map<string, string>();
  /** The tags about elections of `perPartition`. */
  #parts: Tags = {};
  /** The tags about distributions. */
  #shares: Tags = {};
  /** The distributions in which an item has set a payload. */
  readonly #withPayloads = new Set<string>();

  constructor(tags: Tags) {
    this.#tags = tags;
  }

  /** The application's tags and those that the node writes itself. */
  get all(): Tags {
    const own = { ...this.#with(this.#tags, this.#payloads), ...this.#parts, ...this.#shares };
    const cordon = this.cordon.find((form) => tagsBytes({ ...own, ...form }) <= TAGS_MAX_BYTES);
    const withSibling = { ...own, ...cordon, ...this.sibling };
    const needed = tagsBytes(withSibling) <= TAGS_MAX_BYTES ? withSibling : { ...own, ...cordon };
    const withHint = (tags: Tags, hint: Tags): Tags =>
      tagsBytesWithReserved({ ...tags, ...hint }) <= TAGS_MAX_BYTES ? { ...tags, ...hint } : tags;
    const jobs = this.jobs === null ? {} : { [JOBS_TAG]: this.jobs };
    const services = this.services === null ? {} : { [SERVICES_TAG]: this.services };
    const mtu = this.mtu === null ? {} : { [MTU_TAG]: this.mtu };
    const blocked = this.isBlocked ? { [BLOCKED_TAG]: '1' } : {};
    return [blocked, mtu, jobs, services, this.hints].reduce(withHint, needed);
  }

  /**
   * Replaces the application's tags. Reserved tags in `tags` are ignored: applications change one
   * tag with `{ ...self.tags, k: v }`, which would otherwise keep an old reserved tag for ever.
   *
   * @throws BellwetherError `ERR_OPTIONS` if all tags together are too long.
   */
  setTags(tags: Tags): void {
    const theirs = Object.fromEntries(Object.entries(tags).filter(([key]) => !isReservedTag(key)));
    this.#check(theirs, this.#payloads);
    this.#tags = theirs;
  }

  /** @throws BellwetherError `ERR_OPTIONS` */
  setPayload(election: string, term: number, payload: string): void {
    if (payload.length > PAYLOAD_MAX)
      throw optionsError(
        `a payload must be at most ${PAYLOAD_MAX} characters; it is ${payload.length}`,
      );
    const said = `${term} ${payload}`;
    this.#check(this.#tags, new Map([...this.#payloads, [election, said]]));
    this.#payloads.set(election, said);
  }

  /** The distribution of which `election` is an item, but only at the first call for it. */
  firstPayloadIn(election: string): string | null {
    const distribution = Object.keys(this.#shares)
      .map((tag) => tag.slice(SHARE_TAG.length))
      .find((name) => election.startsWith(`${name}/`) || election.startsWith(`${name}#`));
    if (distribution === undefined || this.#withPayloads.has(distribution)) return null;
    this.#withPayloads.add(distribution);
    return distribution;
  }

  /** @returns False if there was none. */
  deletePayload(election: string): boolean {
    return this.#payloads.delete(election);
  }

  /**
   * @param text Null removes the tag.
   * @throws BellwetherError `ERR_OPTIONS`
   */
  setPartition(name: string, text: string | null): void {
    const { [partTag(name)]: _, ...others } = this.#parts;
    const parts = text === null ? others : { ...others, [partTag(name)]: text };
    this.#check(this.#tags, this.#payloads, parts);
    this.#parts = parts;
  }

  /**
   * @param text Null removes the tag.
   * @throws BellwetherError `ERR_OPTIONS`
   */
  setShare(name: string, text: string | null): void {
    const { [SHARE_TAG + name]: _, ...others } = this.#shares;
    const shares = text === null ? others : { ...others, [SHARE_TAG + name]: text };
    this.#check(this.#tags, this.#payloads, this.#parts, shares);
    this.#shares = shares;
  }

  /**
   * Throws if all tags together are too long. The tags of `perPartition` and `distribute` count with
   * their greatest length, because they grow later, when there is no caller to throw to.
   */
  #check(
    tags: Tags,
    payloads: ReadonlyMap<string, string>,
    parts = this.#parts,
    shares = this.#shares,
  ): void {
    const longest = [
      ...Object.keys(parts).map((tag) => [tag, ' '.repeat(PARTITION_TEXT_CHARS)]),
      ...Object.entries(shares).map(([tag, text]) => [tag, text.replace(/^\d*/, LONGEST_SHARE)]),
    ];
    const bytes = tagsBytesWithReserved({
      ...this.#with(tags, payloads),
      ...Object.fromEntries(longest),
    });
    if (bytes > TAGS_MAX_BYTES)
      throw optionsError(
        `tags and payloads must be at most ${TAGS_MAX_BYTES} bytes encoded, including what Bellwether adds to them; they would be ${bytes}`,
      );
  }

  #with(tags: Tags, payloads: ReadonlyMap<string, string>): Tags {
    return {
      ...tags,
      ...this.voters,
      ...this.keys,
      ...Object.fromEntries(
        [...payloads].map(([election, said]) => [PAYLOAD_TAG + election, said]),
      ),
    };
  }
}
