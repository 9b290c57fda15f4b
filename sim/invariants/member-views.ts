import type { Member, Tags } from '../../src/common/member.ts';
import type { MembershipChange } from '../../src/membership/host.ts';
import { type InvariantId, type Violations, placeOf } from './invariants.ts';

const [M3, M6, M9, M10] = [
  placeOf('member.M3'),
  placeOf('member.M6'),
  placeOf('member.M9'),
  placeOf('member.M10'),
];

/** The truth about one process of a member. */
interface Instance {
  /** The highest incarnation that it has claimed itself; −1: it has claimed none. */
  claimed: number;
  readonly addresses: Set<string>;
  /** Its tags, by incarnation. */
  readonly tags: Map<number, Tags>;
  hasEnded: boolean;
  /** When each observer began to suspect it, on the observer's clock. */
  readonly suspectedUs: Map<string, number>;
}

const gone = (state: Member['state']): boolean => state === 'failed' || state === 'left';
const newer = (a: Member, b: Member): boolean =>
  a.incarnation > b.incarnation || (a.incarnation === b.incarnation && a.boot > b.boot);

/** Checks what members know of each other (`member.*`), at every change that they report. */
export class ViewCheck {
  readonly #violations: Violations;
  /** By name and boot. */
  readonly #instances = new Map<string, Map<number, Instance>>();
  /** The verdicts with `mayBeCutOff` that stand, by observer and member. */
  readonly #doubted = new Set<string>();
  readonly #seen = new WeakSet<Member>();
  /** The members of each observer's view, by name, as its reported changes add up. */
  readonly #folds = new Map<string, Map<string, Member>>();

  readonly #toleranceUs: number;

  /** @param toleranceUs The configured pause tolerance. */
  constructor(violations: Violations, toleranceUs: number) {
    this.#toleranceUs = toleranceUs;
    this.#violations = violations;
  }

  /** Records what a running process says of itself. */
  own(self: Member): void {
    if (this.#seen.has(self)) return; // each change makes a new object
    this.#seen.add(self);
    const instance = this.#instanceOf(self.name, self.boot);
    instance.claimed = Math.max(instance.claimed, self.incarnation);
    instance.addresses.add(self.address);
    instance.tags.set(self.incarnation, { ...self.tags });
  }

  /** Records an address that an instance advertises or really has. */
  reachedAt(name: string, boot: number, address: string): void {
    this.#instanceOf(name, boot).addresses.add(address);
  }

  ended(name: string, boot: number): void {
    this.#instanceOf(name, boot).hasEnded = true;
  }

  #instanceOf(name: string, boot: number): Instance {
    const known = this.#instances.get(name)?.get(boot);
    if (known !== undefined) return known;
    const instance: Instance = {
      claimed: -1,
      addresses: new Set(),
      tags: new Map(),
      hasEnded: false,
      suspectedUs: new Map(),
    };
    this.#instances.getOrInsert(name, new Map()).set(boot, instance);
    return instance;
  }

  /** The observer starts again with an empty view. */
  started(observer: string): void {
    this.#folds.set(observer, new Map());
  }

  /** Checks member.M11: the reported changes add up to the view. */
  folded(observer: string, members: ReadonlyMap<string, Member>, nowUs: number): void {
    const fold = this.#folds.get(observer) ?? new Map<string, Member>();
    for (const [name, member] of members) {
      if (name === observer) continue;
      this.#violations.check(
        'member.M11',
        sameFacts(fold.get(name), member),
        nowUs,
        () =>
          `${observer} knows ${name} as ${describe(member)}, but has reported ${fold.has(name) ? describe(fold.get(name)!) : 'nothing'}`,
      );
    }
    for (const name of fold.keys()) {
      this.#violations.check(
        'member.M11',
        members.has(name),
        nowUs,
        () => `${observer} has reported ${name}, but does not know it`,
      );
    }
  }

  /**
   * Checks member.M8: a member that declares a failure itself has suspected it for at least the
   * pause tolerance.
   */
  #timeout(observer: string, reason: string, after: Member, localUs: number, nowUs: number): void {
    const { suspectedUs } = this.#instanceOf(after.name, after.boot);
    if (after.state === 'suspect') {
      suspectedUs.getOrInsert(observer, localUs);
      return;
    }
    const sinceUs = suspectedUs.get(observer);
    suspectedUs.delete(observer);
    if (after.state !== 'failed' || !reason.startsWith(OWN_VERDICT) || sinceUs === undefined)
      return;
    this.#violations.check(
      'member.M8',
      localUs - sinceUs >= this.#toleranceUs,
      nowUs,
      () =>
        `${observer} had suspected ${after.name} for only ${Math.round((localUs - sinceUs) / 1_000)} ms when it declared it ${describe(after)}`,
    );
  }

  /** @param localUs The observer's own monotonic clock. */
  onChange(observer: string, change: MembershipChange, localUs: number, nowUs: number): void {
    if (change.type === 'forgotten') this.#folds.get(observer)?.delete(change.member.name);
    if (change.type !== 'member') return;
    if (change.after.name !== observer)
      this.#folds.get(observer)?.set(change.after.name, change.after);
    const { before, after } = change;
    this.#timeout(observer, change.reason, after, localUs, nowUs);
    if (after.state === 'failed' && change.reason.startsWith(REFUSED)) {
      const isOver = this.#instanceOf(after.name, after.boot).hasEnded;
      this.#violations.check(
        'member.M12',
        isOver,
        nowUs,
        () =>
          `${observer} declared ${after.name} ${describe(after)}, although it runs: ${change.reason}`,
      );
    }
    if (after.name === observer) this.own(after); // reported before the observer saw it
    const isRetraction = this.#isRetraction(observer, change);
    if (before !== null) {
      const steady =
        isRetraction || newer(after, before) || LATER[before.state].includes(after.state);
      this.#violations.check(
        'member.M5',
        steady,
        nowUs,
        () =>
          `${observer} changed ${after.name} from ${describe(before)} to ${describe(after)} without a newer update`,
      );
      this.#violations.check(
        'member.M1',
        !newer(before, after),
        nowUs,
        () =>
          `${observer} went back to an older update about ${after.name}: from ${describe(before)} to ${describe(after)}`,
      );
      if (gone(before.state) && !gone(after.state)) {
        this.#violations.check(
          'member.M2',
          isRetraction || newer(after, before),
          nowUs,
          () =>
            `${observer} brought ${after.name} back without a newer update: from ${describe(before)} to ${describe(after)}`,
        );
      }
    }
    this.#truthful(observer, after, nowUs);
    if (after.name === observer)
      this.#violations.check(
        'member.M4',
        after.state === 'alive' || after.state === 'left',
        nowUs,
        () => `${observer} takes itself for ${after.state}`,
      );
  }

  /** Only a verdict that the observer gave while it seemed cut off may be retracted (merge.M8). */
  #isRetraction(observer: string, change: MembershipChange & { readonly type: 'member' }): boolean {
    const pair = `${observer} ${change.after.name}`;
    if (change.mayBeCutOff === true) this.#doubted.add(pair);
    if (change.after.state === 'failed') return false;
    return this.#doubted.delete(pair) && change.isRetraction === true;
  }

  /** Checks that all that `observer` holds about a member was once true. */
  #truthful(observer: string, member: Member, nowUs: number): void {
    const violations = this.#violations;
    const { claimed, addresses, tags } = this.#instanceOf(member.name, member.boot);
    const published = tags.get(member.incarnation);
    const report = (id: InvariantId, words: string): void =>
      violations.broken(
        id,
        nowUs,
        `${observer} knows ${member.name} as ${describe(member)}${words}`,
      );
    if (!violations.count(M3, member.incarnation <= claimed))
      report('member.M3', `, but the highest incarnation that it took itself is ${claimed}`);
    if (!violations.count(M10, claimed >= 0))
      report('member.M10', ', but this instance was never started');
    if (!violations.count(M6, addresses.size === 0 || addresses.has(member.address)))
      report('member.M6', ` at ${member.address}, but it never had this address`);
    if (!violations.count(M9, published === undefined || areEqual(published, member.tags)))
      report(
        'member.M9',
        ` with the tags ${JSON.stringify(member.tags)}, but it published ${JSON.stringify(published)}`,
      );
  }
}

function areEqual(a: Tags, b: Tags): boolean {
  const [ours, theirs] = [Object.keys(a), Object.keys(b)];
  return (
    ours.length === theirs.length &&
    ours.every((key, at) => key === theirs[at] && a[key] === b[key])
  );
}

/**
 * The states that may follow each state without a newer update from the member itself. Only such an
 * update refutes a suspicion, and a member that has left cannot fail.
 */
const LATER: Readonly<Record<Member['state'], readonly Member['state'][]>> = {
  alive: ['alive', 'suspect', 'failed', 'left'],
  suspect: ['suspect', 'failed', 'left'],
  failed: ['failed', 'left'],
  left: ['left'],
};

/**
 * How the reasons begin if an observer declares a failure itself: the member's host refused, or the
 * member did not answer.
 */
const REFUSED = 'nothing listens at';
const OWN_VERDICT = 'no answer for';

/**
 * Whether both records agree in everything that listeners act on. The list of accusers and the age
 * may change without a report.
 */
function sameFacts(told: Member | undefined, held: Member): boolean {
  return (
    told !== undefined &&
    told.state === held.state &&
    told.boot === held.boot &&
    told.incarnation === held.incarnation &&
    told.address === held.address &&
    told.tags === held.tags
  );
}

function describe(member: Member): string {
  return `${member.state} (incarnation ${member.incarnation}, boot ${member.boot})`;
}
