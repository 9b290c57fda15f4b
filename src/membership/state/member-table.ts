import type { Address } from '../../common/address.ts';
import type { Member } from '../../common/member.ts';
import { isActive } from './member-update.ts';
import type { MemberUpdate } from './member-update.ts';
import { addHash, bucketDigests, subtractHash } from '../dissemination/digest.ts';
import { MemberRecord } from './member-record.ts';

/** Says that a member failed or left that this node never knew. It only keeps out older updates. */
export interface Tombstone {
  readonly update: MemberUpdate;
  readonly diedUs: number;
}

/**
 * All known members by name, including this node. Keeps the sets by state and the digest up to
 * date.
 */
export class MemberTable {
  readonly #peers = new Map<string, MemberRecord>();
  readonly #view = new Map<string, Member>();
  readonly #self: string;
  readonly #own: MemberRecord;
  /**
   * Other members that are alive or suspect. `#activeList` has the same ones as an array, made when
   * needed.
   */
  readonly #active = new Set<MemberRecord>();
  #activeList: readonly MemberRecord[] | null = null;
  #sorted: readonly string[] | null = null;
  #buckets: { readonly count: number; readonly bytes: Uint8Array } | null = null;
  readonly suspects = new Set<MemberRecord>();
  /** In the order in which this node learned of the failures. */
  readonly failed = new Set<MemberRecord>();
  readonly left = new Set<MemberRecord>();
  readonly tombstones = new Map<string, Tombstone>();
  /** Digest of all active members, including this node. */
  digest = 0;

  constructor(self: MemberUpdate, nowUs: number) {
    this.#self = self.name;
    this.#own = this.put(self, nowUs);
  }

  get members(): ReadonlyMap<string, Member> {
    return this.#view;
  }

  get self(): MemberRecord {
    return this.#own;
  }

  get size(): number {
    return this.#peers.size;
  }

  get(name: string): MemberRecord | undefined {
    return this.#peers.get(name);
  }

  peers(): IterableIterator<MemberRecord> {
    return this.#peers.values();
  }

  /** Other members that are alive or suspect. */
  get active(): readonly MemberRecord[] {
    this.#activeList ??= [...this.#active];
    return this.#activeList;
  }

  /** Members that run, including this node. */
  get activeCount(): number {
    return this.#active.size + 1;
  }

  /** Other members that are alive and not suspect. Only they are asked for help. */
  get helpers(): readonly MemberRecord[] {
    return this.suspects.size === 0
      ? this.active
      : this.active.filter((peer) => peer.update.state === 'alive');
  }

  /** All names in order. */
  get sortedNames(): readonly string[] {
    this.#sorted ??= [...this.#peers.keys()].sort();
    return this.#sorted;
  }

  /** Digests of the active members, including this node, by bucket. */
  bucketDigests(count: number): Uint8Array {
    if (this.#buckets?.count !== count)
      this.#buckets = { count, bytes: bucketDigests(this.#activeUpdates(), count) };
    return this.#buckets.bytes;
  }

  *#activeUpdates(): Generator<MemberUpdate> {
    for (const peer of this.#peers.values()) if (isActive(peer.update.state)) yield peer.update;
  }

  /** Takes over an update about a new or known name. */
  put(update: MemberUpdate, nowUs: number): MemberRecord {
    let peer = this.#peers.get(update.name);
    if (peer === undefined) {
      peer = new MemberRecord(update, nowUs);
      this.#peers.set(update.name, peer);
      this.#sorted = null;
    } else {
      this.#uncount(peer);
      peer.become(update, nowUs);
    }
    this.#count(peer);
    this.#view.set(update.name, peer.member);
    return peer;
  }

  /** From now on, this node reaches the member at that address. */
  reachAt(peer: MemberRecord, address: Address): void {
    peer.reachAt(address);
    this.#view.set(peer.update.name, peer.member);
  }

  remove(peer: MemberRecord): void {
    this.#uncount(peer);
    if (this.#active.delete(peer)) this.#activeList = null;
    this.#peers.delete(peer.update.name);
    this.#sorted = null;
    this.#view.delete(peer.update.name);
  }

  #count(peer: MemberRecord): void {
    const { state, name } = peer.update;
    this.#buckets = null;
    if (isActive(state)) this.digest = addHash(this.digest, peer.hash);
    if (name === this.#self) return;
    if (isActive(state) && !this.#active.has(peer)) {
      this.#active.add(peer);
      this.#activeList = null;
    }
    if (!isActive(state) && this.#active.delete(peer)) this.#activeList = null;
    if (state === 'suspect') this.suspects.add(peer);
    if (state === 'failed') this.failed.add(peer);
    if (state === 'left') this.left.add(peer);
  }

  /** Undoes `#count`, but leaves the member in `#active`, where most changes keep it. */
  #uncount(peer: MemberRecord): void {
    const { state } = peer.update;
    this.#buckets = null;
    if (isActive(state)) this.digest = subtractHash(this.digest, peer.hash);
    if (state === 'suspect') this.suspects.delete(peer);
    if (state === 'failed') this.failed.delete(peer);
    if (state === 'left') this.left.delete(peer);
  }
}
