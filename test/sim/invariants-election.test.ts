import { describe, expect, it } from 'vitest';
import { ConfigurationCheck } from '../../sim/invariants/configuration.ts';
import { FencingCheck } from '../../sim/invariants/fencing.ts';
import { type InvariantId, Violations } from '../../sim/invariants/invariants.ts';
import { type NotifiedProcess, NotificationCheck } from '../../sim/invariants/notifications.ts';
import { PartitionCheck } from '../../sim/invariants/partitions.ts';
import { PromiseCheck } from '../../sim/invariants/promises.ts';
import { type Losses, RecordCheck } from '../../sim/invariants/records.ts';
import type { Machine, Process } from '../../sim/world/machine.ts';
import { namedVoters } from '../../src/election/reconfiguration/configuration.ts';
import type { Claim, PartitionChange } from '../../src/election/per-partition/partition-claim.ts';

/** The invariants that a history breaks. */
const breaks = (history: (violations: Violations) => void): InvariantId[] => {
  const violations = new Violations();
  history(violations);
  return violations.list.map(({ id }) => id);
};

describe('the check of election.I16', () => {
  const violationsOf = (
    ...lists: readonly (readonly [by: string, version: number, voters: string])[]
  ) =>
    breaks((violations) =>
      new ConfigurationCheck(violations).check(
        new Map(
          lists.map(([by, version, voters]) => [
            by,
            { ...namedVoters(['a', 'b', 'c']), version, voters: voters.split('') },
          ]),
        ),
        0,
      ),
    );
  it('accepts lists that are one step apart', () =>
    expect(violationsOf(['a', 0, 'abc'], ['b', 0, 'abc'], ['c', 1, 'abcd'])).toEqual([]));
  it('reports two lists with the same number', () =>
    expect(violationsOf(['a', 1, 'abc'], ['b', 1, 'abd'])).toContain('election.I16'));
  it('reports two lists that could both elect a leader', () =>
    expect(
      violationsOf(['a', 0, 'abc'], ['b', 0, 'abc'], ['c', 2, 'cde'], ['d', 2, 'cde']),
    ).toContain('election.I16'));
});

describe('the check of what applications are told', () => {
  const notified: NotifiedProcess = {
    node: 'a',
    isLeaving: false,
    ranFreely: true,
    leaderUs: 0,
    latenessUs: 0,
  };
  const takeover = { former: null, formerTerm: 0, leaderlessUs: null };
  const elected = (term: number) =>
    ({ type: 'elected', name: 'leader', term, leaseEndUs: 900, takeover }) as const;
  const lost = (term: number) =>
    ({ type: 'lost', name: 'leader', term, reason: 'no-quorum', leaseEndUs: 900 }) as const;
  const violationsOf = (
    ...told: readonly [
      Partial<NotifiedProcess>,
      ReturnType<typeof elected> | ReturnType<typeof lost>,
      mayFall?: boolean,
    ][]
  ): InvariantId[] =>
    breaks((violations) => {
      const check = new NotificationCheck(violations);
      for (const [who, change, mayFall] of told)
        check.onChange({ ...notified, ...who }, change, mayFall ?? false, 0);
    });

  it('accepts a normal sequence of events', () =>
    expect(violationsOf([{}, elected(5)], [{}, lost(5)], [{}, elected(6)])).toEqual([]));
  it('reports safety.S11 if `elected` and `lost` do not alternate, or if their terms differ', () => {
    expect(violationsOf([{}, lost(5)])).toEqual(['safety.S11']);
    expect(violationsOf([{}, elected(5)], [{}, elected(6)])).toEqual(['safety.S11']);
    expect(violationsOf([{}, elected(5)], [{}, lost(4)])).toEqual(['safety.S11']);
  });
  it('reports safety.S9 if a token does not rise, even on another node, unless terms depend on wall clocks', () => {
    expect(violationsOf([{}, elected(5)], [{ node: 'b' }, elected(5)])).toEqual(['safety.S9']);
    expect(violationsOf([{}, elected(5)], [{ node: 'b' }, elected(4), true])).toEqual([]);
  });
  it('reports safety.S10 if a node is elected after it has left', () =>
    expect(violationsOf([{ isLeaving: true }, elected(5)])).toEqual(['safety.S10']));
  it('reports election.I13 if a running process is told of its loss too late, but not if it was stopped', () => {
    expect(violationsOf([{}, elected(5)], [{ leaderUs: 901 }, lost(5)])).toEqual(['election.I13']);
    expect(violationsOf([{}, elected(5)], [{ leaderUs: 901, latenessUs: 1 }, lost(5)])).toEqual([]);
    expect(violationsOf([{}, elected(5)], [{ leaderUs: 901, ranFreely: false }, lost(5)])).toEqual(
      [],
    );
  });
});

describe('the check of safety.S8', () => {
  const writes = (...terms: readonly number[]): InvariantId[] =>
    breaks((violations) => {
      const fencing = new FencingCheck('leader', violations);
      for (const term of terms) fencing.write('a', term, 0);
    });
  it('reports that a resource refuses the present leader', () =>
    expect(writes(5, 7, 6)).toEqual(['safety.S8']));
  it('accepts terms that never fall', () => expect(writes(5, 5, 6)).toEqual([]));
});

describe('the check of saved values', () => {
  type History = (it: {
    /** Tries to save the next value, or with null to delete. The values are 1, 2, 3 … */
    save: (isConfirmed?: boolean, isDeletion?: boolean) => void;
    find: (value: number | null, mayBeLost?: boolean) => void;
    losses: Losses;
    check: RecordCheck;
  }) => void;
  const after = (history: History) =>
    breaks((violations) => {
      const losses = { count: 0 };
      const check = new RecordCheck('job', violations, losses);
      const save = (isConfirmed = true, isDeletion = false) => {
        const attempt = check.begin(isDeletion);
        if (isConfirmed) check.saved(attempt);
      };
      const find = (value: number | null, mayBeLost = false) =>
        check.found('a', check.beginRead(value), mayBeLost, 0);
      history({ save, find, losses, check });
    });
  /** Values 1 and 2 are confirmed, 3 is not. */
  const finds = (...found: readonly (number | null)[]) =>
    after(({ save, find }) => {
      for (const isConfirmed of [true, true, false]) save(isConfirmed);
      for (const value of found) find(value);
    });

  it('accepts the last saved value, and one that a leader tried to save after it', () => {
    expect(finds(2, 2)).toEqual([]);
    expect(finds(3, 3)).toEqual([]);
    expect(after(({ find }) => find(null))).toEqual([]);
  });

  it('reports an older value, none, and one that an earlier leader did not find', () => {
    for (const found of [[1], [null], [2, 3], [3, 2]])
      expect(finds(...found)).toEqual(['safety.S12']);
  });

  it('reports a deleted value that comes back, unless the deletion was not confirmed', () => {
    const deleted = (isConfirmed: boolean, value: number | null) =>
      after(({ save, find }) => (save(), save(isConfirmed, true), find(value)));
    expect([deleted(false, 1), deleted(false, null), deleted(true, null)].flat()).toEqual([]);
    expect(deleted(true, 1)).toEqual(['safety.S12']);
  });

  it('accepts a loss only if the reader is told, and voters have forgotten since the save', () => {
    const lost = (before: number, since: number, mayBeLost: boolean) =>
      after(({ save, find, losses }) => {
        losses.count += before;
        save();
        save();
        losses.count += since;
        find(1, mayBeLost);
      });
    expect(lost(0, 1, true)).toEqual([]);
    expect(lost(0, 1, false)).toEqual(['safety.S12']);
    expect(lost(1, 0, true)).toEqual(['safety.S14']);
  });

  it('reports a value that is found although its save was refused', () => {
    const found = after(({ check, find }) => {
      check.refused(check.begin(false));
      find(1);
    });
    expect(found).toEqual(['safety.S12']);
  });

  it('accepts that the records of a leader are lost whose term had fallen, if the reader is told', () => {
    const found = (isTold: boolean, ...terms: readonly number[]) =>
      after(({ save, find, check }) => {
        for (const term of terms) {
          check.elected(term);
          save();
        }
        check.elected(9);
        find(1, isTold);
      });
    expect(found(true, 7, 5)).toEqual([]);
    expect(found(false, 7, 5)).toEqual(['safety.S12']);
    expect(found(false, 5, 7)).toEqual(['safety.S12']);
    expect(found(true, 5, 7)).toEqual(['safety.S14']);
  });
});

describe('the check of what remainingMs() has promised', () => {
  const process = (boot: number) =>
    ({ boot, clock: { peek: (nowUs: number) => ({ leaderUs: nowUs }) } }) as unknown as Process;
  const [a, b] = [process(1), process(2)];
  /** Node a has a lease until 2 s. Then something happens, and b leads at `nextUs`. */
  const nextAt = (nextUs: number, then: (check: PromiseCheck) => void = () => {}) =>
    breaks((violations) => {
      const check = new PromiseCheck('job', 0, violations);
      check.asked('a', a, 1, 2_000_000, 0);
      then(check);
      check.asked('b', b, 2, nextUs + 2_000_000, nextUs);
    });

  it('reports a leader that comes too early, even if the first has given up since', () => {
    expect(nextAt(2_000_000)).toEqual([]);
    expect(nextAt(1_000_000)).toEqual(['safety.S13']);
    expect(nextAt(1_000_000, (check) => check.lost(a, 1))).toEqual(['safety.S13']);
    expect(nextAt(1_000_000, (check) => check.asked('a', a, 1, 500_000, 100))).toEqual([
      'safety.S13',
    ]);
  });

  it('accepts one after the work has ended, and counts no renewal after the loss', () => {
    expect(nextAt(1_000_000, (check) => check.released(a, 1))).toEqual([]);
    const drains = (check: PromiseCheck) => (
      check.lost(a, 1),
      check.asked('a', a, 1, 3_000_000, 1_000_000)
    );
    expect(nextAt(2_000_000, drains)).toEqual([]);
  });
});

describe('the check of leaders of parts', () => {
  const claim = (holder: string, term: number): Claim => ({
    name: 'cache',
    holder,
    boot: 1,
    term,
    priority: 0,
  });
  const elected = (holder: string, term: number): PartitionChange => ({
    type: 'elected',
    claim: claim(holder, term),
  });
  const lost = (holder: string, term: number, winner: Claim | null): PartitionChange => ({
    type: 'lost',
    claim: claim(holder, term),
    reason: 'merged',
    winner,
  });
  const merged = (holder: string, term: number, loser: Claim): PartitionChange => ({
    type: 'merged',
    claim: claim(holder, term),
    loser,
  });
  const violationsOf = (...told: readonly (readonly [string, PartitionChange])[]): InvariantId[] =>
    breaks((violations) => {
      const check = new PartitionCheck('cache', 1_000, violations);
      for (const [node, change] of told) check.onChange(node, 1, change, 0);
    });

  it('accepts the merge of two parts', () => {
    expect(
      violationsOf(
        ['a', elected('a', 5)],
        ['b', elected('b', 5)],
        ['a', merged('a', 6, claim('b', 5))],
        ['b', lost('b', 5, claim('a', 6))],
      ),
    ).toEqual([]);
  });
  it('reports part.P1 for a token that is used twice, and for the token of another process', () => {
    expect(
      violationsOf(['a', elected('a', 5)], ['a', lost('a', 5, null)], ['a', elected('a', 5)]),
    ).toEqual(['part.P1']);
    const others: PartitionChange = { type: 'elected', claim: { ...claim('a', 5), boot: 2 } };
    expect(violationsOf(['a', others])).toEqual(['part.P1']);
  });
  it('reports part.P2 for a merge after which the lower token stays', () => {
    expect(violationsOf(['a', elected('a', 5)], ['a', merged('a', 5, claim('b', 5))])).toEqual([
      'part.P2',
    ]);
    expect(violationsOf(['a', elected('a', 5)], ['a', lost('a', 5, claim('b', 4))])).toEqual([
      'part.P2',
    ]);
  });
  it('reports part.P2 for a token below one that the same process already knew', () => {
    const sees = (holder: string, term: number): PartitionChange => ({
      type: 'leader',
      name: 'cache',
      claim: claim(holder, term),
    });
    expect(violationsOf(['a', sees('b', 5)], ['a', elected('a', 4)])).toEqual(['part.P2']);
    expect(violationsOf(['a', sees('b', 5)], ['a', elected('a', 6)])).toEqual([]);
  });
  it('reports part.P3 if `elected` and `lost` do not alternate', () => {
    expect(violationsOf(['a', elected('a', 5)], ['a', elected('a', 6)])).toEqual(['part.P3']);
    expect(violationsOf(['a', lost('a', 5, null)])).toEqual(['part.P3']);
  });

  const checkLeaders = (
    leading: readonly string[],
    cut: readonly string[] = [],
    passedUs = 1_000,
    witnesses: readonly string[] = [],
  ): InvariantId[] =>
    breaks((violations) => {
      const machines = ['a', 'b', 'c'].map((name, index) => {
        const process = {
          boot: 1,
          node: { partition: { claimOf: () => (leading.includes(name) ? claim(name, 5) : null) } },
        };
        const plan = { witness: witnesses.includes(name) };
        return { name, member: name, index, state: 'running', process, plan } as unknown as Machine;
      });
      const check = new PartitionCheck('cache', 1_000, violations);
      const isCut = (from: number, to: number): boolean => cut.includes(`${from}${to}`);
      check.check(machines, isCut, 0);
      check.check(machines, isCut, passedUs);
    });
  it('reports part.P4 for a part with two leaders or none, once it has been stable for long enough', () => {
    expect(checkLeaders(['a'])).toEqual([]);
    expect(checkLeaders(['a', 'b'])).toEqual(['part.P4']);
    expect(checkLeaders([])).toEqual(['part.P4']);
    expect(checkLeaders([], [], 999)).toEqual([]);
  });
  it('applies part.P4 to each part by itself, and not to a part in which two nodes cannot reach each other', () => {
    const apart = ['02', '20', '12', '21'];
    expect(checkLeaders(['a', 'c'], apart)).toEqual([]);
    expect(checkLeaders(['a', 'b', 'c'], apart)).toEqual(['part.P4']);
    expect(checkLeaders(['a', 'c'], ['02'])).toEqual([]);
  });
  it('reports part.P4 for a leader in a part without candidates, and requires no leader there', () => {
    const apart = ['02', '20', '12', '21'];
    expect(checkLeaders(['a'], apart, 1_000, ['c'])).toEqual([]);
    expect(checkLeaders(['a', 'c'], apart, 1_000, ['c'])).toEqual(['part.P4']);
  });
});
