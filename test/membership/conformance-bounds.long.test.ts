import { describe, expect, it } from 'vitest';
import type { Random } from '../../src/common/random.ts';
import { createRandom } from '../../src/common/random.ts';
import type { Member, MemberState } from '../../src/common/member.ts';
import type { MemberUpdate } from '../../src/membership/state/member-update.ts';
import { decodeMembership, encodeMembership } from '../../src/membership/wire/codec.ts';
import { BUCKETS_MAX, BUCKET_BYTES } from '../../src/membership/dissemination/digest.ts';
import { SUSPECTED_BY_MAX } from '../../src/membership/limits.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import * as messages from '../support/messages.ts';
import { NACKS, SYNC_STATUS } from './arbitraries.ts';
import type { MembershipMessage } from '../../src/membership/wire/messages.ts';
import { beyondBounds } from '../support/membership-bounds.ts';
import { SingleNode, bootOf, update, header } from '../support/single-node.ts';

/**
 * Conformance scenario 25 for well-formed messages. `test/transport/hostile.test.ts` sends
 * malformed ones. The test counts entries. Bytes of memory would show a leak too late and too
 * roughly.
 */
const MEMBERS_MAX = 200;
const STATES: readonly MemberState[] = ['alive', 'suspect', 'failed', 'left'];

/**
 * Sends well-formed messages from strangers and in the names of members, about members and unknown
 * names.
 */
class Hostile {
  readonly #random: Random;
  readonly #node: SingleNode;
  #count = 0;
  #held: readonly Member[] = [];
  /** The address from which each name sends. */
  readonly #homes = new Map<string, string>();

  constructor(node: SingleNode, seed: number) {
    this.#node = node;
    this.#random = createRandom(seed);
  }

  pick<T>(of: readonly T[]): T {
    return of[this.#random.below(of.length)]!;
  }

  address(): string {
    return `10.${this.#random.below(4)}.${this.#random.below(256)}.${1 + this.#random.below(250)}:${1 + this.#random.below(9_000)}`;
  }

  /** The name of a member that the node knows, or one of 100,000 others. */
  name(): string {
    return this.#random.below(3) === 0
      ? this.pick(this.#held).name
      : `x${this.#random.below(100_000)}`;
  }

  update(): MemberUpdate {
    const name = this.name();
    const held = this.#node.core.members.get(name);
    const state = this.pick(STATES);
    const suspectedBy = Array.from(
      { length: 1 + this.#random.below(SUSPECTED_BY_MAX) },
      () => `y${this.#random.below(1_000)}`,
    );
    return update(name, {
      state,
      boot: held !== undefined && this.#random.below(2) === 0 ? held.boot : this.#random.u32(),
      incarnation: (held?.incarnation ?? 1_000) + this.#random.below(3),
      address: this.address(),
      tags: this.#random.below(4) === 0 ? { noise: 'n'.repeat(this.#random.below(400)) } : {},
      suspectedBy:
        state === 'suspect' || state === 'failed' ? [...new Set(suspectedBy)].sort() : [],
      ageMs: state === 'failed' || state === 'left' ? this.#random.below(4_000_000) : 0,
    });
  }

  /**
   * The header of a sender: a member that the node knows, mostly with its true boot, or any other.
   */
  header(): ReturnType<typeof header> {
    const name = this.name();
    const boot =
      this.#random.below(8) === 0
        ? this.#random.u32()
        : (this.#node.core.members.get(name)?.boot ?? bootOf(name));
    return header(name, {
      boot,
      incarnation: this.#random.below(5_000),
      digest: this.#random.u32(),
      health: this.#random.below(9),
      seq: this.#random.below(0x1_0000),
    });
  }

  message(): MembershipMessage {
    if (this.#count % 50 === 0)
      this.#held = [...this.#node.core.members.values()].filter(({ name }) => name !== 'a');
    const updates = Array.from({ length: this.#random.below(6) }, () => this.update());
    const own = this.header();
    const [known, asker] = [this.pick(this.#held), this.pick(this.#held)];
    const u32 = this.#random.u32();
    switch (this.#count++ % 9) {
      case 0:
        return { kind: Kind.ping, ...own, target: this.pick(['a', this.name()]), updates };
      case 1:
        return {
          kind: Kind.ack,
          ...own,
          answered: this.pick([null, u32, known.boot]),
          reachedAt: this.pick([null, known.address]),
          updates,
        };
      case 2:
        return { kind: Kind.nack, ...own, reason: this.pick(NACKS), updates };
      case 3:
      case 4:
        return {
          kind: Kind.pingReq,
          ...own,
          from: asker.name,
          boot: asker.boot,
          target: known.name,
          targetBoot: known.boot,
          timeoutMs: this.#random.below(0x1_0000),
          updates,
        };
      case 5: {
        const buckets = new Uint8Array(this.pick([1, 64, BUCKETS_MAX]) * BUCKET_BYTES);
        const about = {
          ...this.update(),
          name: own.from,
          boot: own.boot,
          state: 'alive',
          suspectedBy: [],
          ageMs: 0,
        } as const;
        const after = this.pick(['', 'm']);
        return messages.syncRequest(own.from, { ...own, offer: u32, self: about, after, buckets });
      }
      case 6: {
        const seq =
          this.#node.sent.findLast(({ message }) => message.kind === Kind.syncRequest)?.message
            .seq ?? own.seq; // of the request that the node waits for
        const status = this.pick(SYNC_STATUS.slice(1));
        return messages.syncReply(own.from, {
          ...own,
          seq,
          status,
          token: u32,
          members: updates,
          next: this.pick(['', 'm']),
          rival: this.pick([null, this.address()]),
        });
      }
      case 7:
        return messages.leave(own.from, {
          ...own,
          self: update(own.from, {
            state: 'left',
            boot: own.boot,
            incarnation: own.incarnation,
          }),
        });
      default:
        return messages.gossip(own.from, { ...own, answer: this.pick([true, false]), updates });
    }
  }

  /**
   * Sends one datagram. Answers half of the pings with which the node checks the sender. Repeats a
   * request with the token if it gets one.
   */
  send(): void {
    const message = decodeMembership(encodeMembership(this.message()));
    const from = this.#homes.get(message.from) ?? this.address();
    this.#homes.set(message.from, from);
    const { core, sent } = this.#node;
    core.receive(from, message, this.#node.nowUs);
    const reply = sent.at(-1)?.message;
    if (reply?.kind === Kind.ping && sent.at(-1)!.to === from && this.#random.below(2) === 0)
      core.receive(
        from,
        {
          kind: Kind.ack,
          ...header(message.from, { boot: message.boot, seq: reply.seq }),
          answered: null,
          reachedAt: null,
          updates: [],
        },
        this.#node.nowUs,
      );
    if (
      message.kind === Kind.syncRequest &&
      reply?.kind === Kind.syncReply &&
      reply.status === 'token'
    )
      core.receive(from, { ...message, token: reply.token }, this.#node.nowUs);
    if (this.#random.below(20) === 0)
      core.sendFailed(
        this.pick([from, this.pick(this.#held).address]),
        'unreachable',
        this.#node.nowUs,
      );
  }
}

describe('conformance', () => {
  it('hostile input: well-formed messages from strangers and in the names of members exceed no limit', () => {
    const node = new SingleNode(['b', 'c', 'd', 'e'], { membersMax: MEMBERS_MAX });
    const hostile = new Hostile(node, 1);
    for (let i = 1; i <= 30_000; i += 1) {
      hostile.send();
      // The messages come in bursts, and sometimes there is a long pause.
      if (i % 400 === 0) node.pass(i % 5_000 === 0 ? 5_000 : 20);
      if (i % 1_000 !== 0) continue;
      node.forget();
      expect(beyondBounds(node.core, MEMBERS_MAX)).toEqual([]);
    }
    const reached = Object.keys(node.core.counters).filter((name) => name.endsWith('.limit'));
    expect(reached.sort()).toEqual([
      'members.limit',
      'relay.limit',
      'strangers-asked.limit',
      'strangers.limit',
      'tombstones.limit',
    ]);
    node.core.leave(node.nowUs);
    expect(beyondBounds(node.core, MEMBERS_MAX)).toEqual([]);
  });
});
