import type { Now } from '../../common/clocks.ts';
import type { Received } from '../messages.ts';
import { isFinal } from '../reconfiguration/configuration.ts';
import type { ElectionConfig } from '../settings.ts';
import { type RecordSync, isRead, type Pass } from './record-sync.ts';
import type { DurableState } from './durable-state.ts';
import type { Records } from './records.ts';
import { oneOfEveryMajority } from './recovery.ts';
import type { Snapshot } from '../snapshot.ts';

/** For this many leases after a node without a vote has copied records, no tombstone is dropped. */
const NEWCOMER_LEASES = 4;

/** Another voter that serves and can repair. */
interface Peer {
  readonly boot: number;
  /** How many records it has stored. */
  changes: number;
  heardUs: number;
  /** How many of this voter's changes it has stored. */
  confirmed: number;
  /** The pass that had begun before the present round, and so does not count for it. */
  earlierPass: Readonly<Pass> | null;
}

interface Options {
  readonly config: ElectionConfig;
  readonly self: string;
  readonly durable: DurableState;
  readonly records: Records;
  readonly recordSync: RecordSync;
}

/**
 * Anti-entropy between the voters, while they serve. Each copies what the others have stored, and
 * drops the tombstones that all have. While no record changes, nothing is sent (record.D8, D10).
 */
export class Repair {
  readonly #options: Options;
  readonly #peers = new Map<string, Peer>();
  /** All voters have confirmed the changes up to this one. */
  #roundUpTo = 0;
  /** No voter can send a value any more that a tombstone up to this change hides. */
  #clearedUpTo = 0;
  #newcomerUs = -Infinity;
  #checkUs = -Infinity;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Call this with each answer that this node gets from another voter that can repair. */
  heard({ from, boot, changes }: Received<'answer'>, now: Now): void {
    const peer = this.#peerOf(from, boot);
    peer.changes = Math.max(peer.changes, changes);
    peer.heardUs = now.elapsedUs;
  }

  /** Call this when a node with the same list has stored this voter's changes up to `since`. */
  asked({ from, boot }: Received<'recall'>, since: number, now: Now): void {
    if (!this.#others.includes(from)) this.#newcomerUs = now.elapsedUs;
    else if (since > 0) {
      const peer = this.#peerOf(from, boot);
      peer.confirmed = Math.max(peer.confirmed, since);
    }
  }

  #peerOf(voter: string, boot: number): Peer {
    const known = this.#peers.get(voter);
    if (known?.boot === boot) return known;
    const peer = { boot, changes: 0, heardUs: -Infinity, confirmed: 0, earlierPass: null };
    this.#peers.set(voter, peer);
    this.#roundUpTo = this.#clearedUpTo; // the new process may have lost its disk
    this.#checkUs = -Infinity;
    return peer;
  }

  /** Call this when the list of voters has changed. */
  reset(): void {
    this.#peers.clear();
    this.#roundUpTo = this.#clearedUpTo;
  }

  isBehind(voter: string): boolean {
    return (this.#peers.get(voter)?.confirmed ?? Infinity) < this.#options.records.changes;
  }

  /** As far as this voter knows, all have the same records. */
  get isIdle(): boolean {
    const { records, recordSync } = this.#options;
    if (!recordSync.isIdle || records.hasTombstones) return false;
    for (const voter of this.#peers.keys())
      if (this.isBehind(voter) || this.#needsPass(voter)) return false;
    return true;
  }

  /** Whether a first pass is under way, which a change of the voters would have to wait for. */
  isCopying(now: Now): boolean {
    const { config, recordSync } = this.#options;
    if (recordSync.isIdle) return false;
    for (const voter of this.#peers.keys()) {
      const pass = recordSync.passOf(voter);
      if (pass === null || pass.since > 0 || pass.ticket !== null) continue;
      if (now.elapsedUs < pass.heardUs + config.leaseUs) return true;
    }
    return false;
  }

  /** @returns When to call again. The voter's sessions call often enough for new passes. */
  advance(now: Now): number {
    if (now.elapsedUs < this.#checkUs && this.#options.recordSync.isIdle) return Infinity;
    return this.#advance(now);
  }

  #advance(now: Now): number {
    const { config, recordSync } = this.#options;
    const active: string[] = [];
    for (const [voter, { heardUs }] of this.#peers)
      if (now.elapsedUs < heardUs + 2 * config.renewUs) active.push(voter);
    if (now.elapsedUs >= this.#checkUs) {
      this.#checkUs = now.elapsedUs + config.renewUs;
      this.#clearMayBeLost();
      this.#dropTombstones(now);
      for (const voter of active) if (this.#needsPass(voter)) recordSync.begin(voter, now);
    }
    return recordSync.advance(active, now);
  }

  get #others(): readonly string[] {
    const { durable, self } = this.#options;
    return durable.wanted.configuration.voters.filter((voter) => voter !== self);
  }

  /** The other voters whose last pass has ended. */
  get #read(): readonly string[] {
    return this.#others.filter((voter) => isRead(this.#options.recordSync.passOf(voter)));
  }

  #needsPass(voter: string): boolean {
    const { recordSync, durable, records } = this.#options;
    const peer = this.#peers.get(voter)!;
    const pass = recordSync.passOf(voter);
    if (pass === null) return true;
    if (!isRead(pass) || !durable.has(pass.ticket!)) return false;
    // Its doubt is about to settle, and this voter's own may end then (record.D14).
    if (pass.answer!.unread !== 0 && records.possibleLoss.isTooLow(pass.answer!, this.#read))
      return true;
    // One more pass after the last with news tells the other voter that they are stored.
    if (pass.answer!.boot !== peer.boot || Math.max(peer.changes, pass.changes) > pass.since)
      return true;
    return this.#roundUpTo > this.#clearedUpTo && pass === peer.earlierPass;
  }

  /**
   * A round begins when all voters have stored a tombstone. It ends after one more pass with each,
   * so that no older value is still on its way here (record.D8).
   */
  #dropTombstones(now: Now): void {
    const { config, recordSync, durable, records } = this.#options;
    if (!records.hasTombstones || !isFinal(durable.wanted.configuration)) return;
    const others = this.#others;
    if (others.some((voter) => !this.#peers.has(voter))) return;
    if (this.#roundUpTo === this.#clearedUpTo) {
      const confirmed = others.map((voter) => this.#peers.get(voter)!.confirmed);
      this.#roundUpTo = Math.max(this.#clearedUpTo, Math.min(records.changes, ...confirmed));
      for (const voter of others) this.#peers.get(voter)!.earlierPass = recordSync.passOf(voter);
    }
    const hasPassed = (voter: string): boolean => {
      const { earlierPass, boot } = this.#peers.get(voter)!;
      const pass = recordSync.passOf(voter);
      return pass !== earlierPass && isRead(pass) && pass.answer!.boot === boot;
    };
    if (others.every(hasPassed)) this.#clearedUpTo = this.#roundUpTo;
    // A newcomer that missed a tombstone would have to copy everything again.
    if (now.elapsedUs >= this.#newcomerUs + NEWCOMER_LEASES * config.leaseUs)
      records.dropTombstones(this.#clearedUpTo);
  }

  /** A voter that had to go on with too few answers may get the rest later (record.D7). */
  #clearMayBeLost(): void {
    const { recordSync, durable, records } = this.#options;
    const { configuration, mayBeLostUpTo = 0, lostUpTo = 0 } = durable.wanted;
    if (mayBeLostUpTo <= lostUpTo || !isFinal(configuration)) return;
    const read = this.#read;
    const answers = read.map((voter) => recordSync.passOf(voter)!.answer!);
    const doubts = answers.map((answer) => records.doubtOf(answer, read)).sort((a, b) => a - b);
    const theirs = doubts[oneOfEveryMajority(configuration.voters).count - 1];
    if (theirs === undefined || theirs >= mayBeLostUpTo) return;
    const hasEvicted = [durable.wanted, ...answers].some((one) => one.hasEvicted === true);
    durable.set({ mayBeLostUpTo: Math.max(theirs, lostUpTo), hasEvicted });
  }

  /** @internal See `Snapshot`. */
  snapshot() {
    return {
      roundUpTo: this.#roundUpTo,
      clearedUpTo: this.#clearedUpTo,
      newcomerUs: this.#newcomerUs,
      checkUs: this.#checkUs,
      peers: this.#peers,
    };
  }

  /** @internal */
  restore(snapshot: Snapshot<Repair>): void {
    this.#roundUpTo = snapshot.roundUpTo;
    this.#clearedUpTo = snapshot.clearedUpTo;
    this.#newcomerUs = snapshot.newcomerUs;
    this.#checkUs = snapshot.checkUs;
  }
}
