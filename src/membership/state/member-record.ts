import type { Address } from '../../common/address.ts';
import { hash32 } from '../../common/hash.ts';
import type { Member } from '../../common/member.ts';
import { versionText } from '../../common/version.ts';
import { memberHash } from '../dissemination/digest.ts';
import type { MemberUpdate } from './member-update.ts';
import { NOTES_MAX } from '../limits.ts';
import { RoundTripTimes } from '../detection/round-trip-times.ts';
import type { Suspicion } from '../detection/suspicion.ts';

const RING = 0x52_49_4e_47;

/** One line of a member's history, for `explain`. */
export interface Note {
  readonly atUs: number;
  readonly text: string;
}

/**
 * What this node knows about one member: the latest update, and its own observations. The
 * observations decide timeouts and feed `explain`. They are never sent.
 */
export class MemberRecord {
  #update: MemberUpdate;
  #address: Address;
  #member: Member;
  /** This member's part of the digest. */
  hash: number;
  /**
   * When its present state began. This is computed from an update's age, so it may be before this
   * node's own start.
   */
  sinceUs: number;
  suspicion: Suspicion | null = null;
  /**
   * Boot and incarnation of the last suspicion that this node checked. It checks one per
   * incarnation.
   */
  confirmed = '';

  /** Its local health, as it last reported. */
  health = 0;
  lastHeardUs = -Infinity;
  lastAckUs = -Infinity;
  trips = new RoundTripTimes();
  /** It has not answered the last probe within the direct timeout. */
  wasLate = false;
  /** The last probe had no result, so the member was probed again out of turn. */
  askedAgain = false;
  acked = 0;
  unanswered = 0;
  /** Acks that came only through a relay. */
  acksRelayed = 0;
  /** How often it refuted a suspicion. */
  refutations = 0;
  nacks = 0;
  missingNacks = 0;
  /**
   * `failedByRefusal`: this node declared it failed because its host refused probes.
   * `ignoresRefusals`: that was wrong for this instance, so refusals no longer count.
   */
  failedByRefusal = false;
  ignoresRefusals = false;
  /** Probes in a row that were answered only through a relay. */
  relayedOnly = 0;
  /**
   * Where its last message came from; null until it has answered this node (member.J2). The port
   * can be forged, so the node sends only pings there until one is answered (member.R1).
   */
  source: Address | null = null;
  /** Probes in a row that it answered only at another address. */
  answeredElsewhere = 0;
  /** When it was last found at another address than before. */
  movedUs = -Infinity;
  /** The advertised address for which there was a warning that it does not answer. */
  warnedOf: Address | null = null;
  /**
   * The address at which it reaches this node. Null: the advertised one. Undefined: it has not
   * answered yet.
   */
  reachesUsAt: Address | null | undefined = undefined;
  /** Time of the last warning about its link. */
  oneWayWarnedUs = -Infinity;
  /** When this node last sent it an update about itself (member.I5). */
  notifiedUs = -Infinity;
  /** Its digest and this node's, if they differ, and since when neither has changed. */
  mismatch: { readonly theirs: number; readonly ours: number; readonly sinceUs: number } | null =
    null;
  /** When the next sync with it may begin, and how many in a row brought nothing new. */
  syncNotBeforeUs = -Infinity;
  fruitlessSyncs = 0;
  readonly notes: Note[] = [];

  /** Its position on the ring, where each member probes the next (member.D6). */
  readonly place: number;

  constructor(update: MemberUpdate, nowUs: number) {
    this.place = hash32(update.name, RING);
    this.#update = update;
    this.#address = update.address;
    this.#member = memberOf(update, update.address);
    this.hash = memberHash(update);
    this.sinceUs = nowUs - update.ageMs * 1000;
  }

  get update(): MemberUpdate {
    return this.#update;
  }

  /**
   * Where this node reaches it: the advertised address, or another one if only that answers
   * (member.R1).
   */
  get address(): Address {
    return this.#address;
  }

  reachAt(address: Address): void {
    this.#address = address;
    this.#member = memberOf(this.#update, address);
    this.answeredElsewhere = 0;
  }

  /** What users of the library see. */
  get member(): Member {
    return this.#member;
  }

  /**
   * Takes over an update. If a new instance has started, what was observed of the former one is
   * dropped.
   */
  become(update: MemberUpdate, nowUs: number): void {
    const before = this.#update;
    this.#update = update;
    const hasMoved = before.boot !== update.boot || before.address !== update.address;
    this.#member = memberOf(update, this.#address);
    if (hasMoved) this.reachAt(update.address);
    // No ack has come from this address yet, so a refusal proves nothing (member.D5).
    if (hasMoved) this.lastAckUs = -Infinity;
    if (before.boot !== update.boot || before.incarnation !== update.incarnation)
      this.hash = memberHash(update);
    if (before.state !== update.state) this.sinceUs = nowUs - update.ageMs * 1000;
    else if (update.ageMs > 0) this.sinceUs = Math.min(this.sinceUs, nowUs - update.ageMs * 1000);
    if (before.boot === update.boot) return;
    this.health = 0;
    this.lastHeardUs = -Infinity;
    this.source = null;
    this.reachesUsAt = undefined;
    this.trips = new RoundTripTimes();
    this.wasLate = false;
    this.ignoresRefusals = false;
    this.relayedOnly = 0;
    this.oneWayWarnedUs = -Infinity;
    this.mismatch = null;
    this.syncNotBeforeUs = -Infinity;
    this.fruitlessSyncs = 0;
  }

  /** The update as it is sent now. If the member has failed or left, the age is up to date. */
  current(nowUs: number): MemberUpdate {
    const { state } = this.#update;
    if (state === 'alive' || state === 'suspect') return this.#update;
    return { ...this.#update, ageMs: ageMs(this.sinceUs, nowUs) };
  }

  record(nowUs: number, text: string): void {
    this.notes.push({ atUs: nowUs, text });
    if (this.notes.length > NOTES_MAX) this.notes.shift();
  }
}

/** Whole milliseconds since `sinceUs`, as on the wire. */
export const ageMs = (sinceUs: number, nowUs: number): number =>
  Math.min(0xffff_ffff, Math.max(0, Math.floor((nowUs - sinceUs) / 1000)));

function memberOf(update: MemberUpdate, address: Address): Member {
  const { name, boot, incarnation, state, tags, machine } = update;
  const version = versionText(update.version);
  const member = { name, boot, incarnation, address, state, tags, version };
  return Object.freeze(machine === undefined ? member : { ...member, machine });
}
