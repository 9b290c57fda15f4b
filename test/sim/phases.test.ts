import { describe, expect, it } from 'vitest';
import { namedVoters } from '../../src/election/reconfiguration/configuration.ts';
import { excuseFor } from '../../sim/invariants/excuses.ts';
import { Observer } from '../../sim/invariants/observer.ts';
import type { InvariantId } from '../../sim/invariants/invariants.ts';
import { planOf } from '../../sim/index.ts';
import { checkCore, checkShortPause, checkSteady } from '../../sim/run/phases.ts';
import { Marks } from '../../sim/world/coverage.ts';
import type { World } from '../../sim/world/world.ts';

type State = 'alive' | 'suspect' | 'failed';

interface Behaviour {
  /**
   * The state in which `observer` holds `subject`. `isOut`: `subject` was cut off. Default: the
   * true state.
   */
  readonly holds?: (observer: string, subject: string, isOut: boolean) => State;
  /**
   * Whether `name` leads after `ran` calls of `run`. Default: the first node of the majority leads.
   */
  readonly leads?: (name: string, ran: number) => boolean;
  /** Adds marks in each call of `run`. */
  readonly happens?: (marks: Marks, ran: number) => void;
  readonly sent?: number;
  /** How many datagrams an attacker replays in each call of `run`. */
  readonly answered?: number;
}

/**
 * A fake world of five voters that behaves as the test says. So the tests check the phases, and not
 * the protocol.
 */
function fakeWorld({ holds, leads, happens, sent = 0, answered = 0 }: Behaviour): {
  world: World;
  observer: Observer;
  broken: () => InvariantId[];
} {
  // Takes the first seed for which `checkCore` leaves nodes out. So its draw is tested, too.
  for (let seed = 1; ; seed += 1) {
    const drawn = planOf(seed, { nodes: 5, voters: 5, timing: 'loopback' });
    const plan = { ...drawn, elections: ['leader'] };
    const marks = new Marks();
    const out = new Set<number>();
    let ran = 0;
    let replayed = 0;
    const network = {
      counters: { sent: 0 },
      cut: (from: number, to: number) => void out.add(from).add(to),
    };
    const names = plan.nodes.map(({ name }) => name);
    let core: readonly string[] = names;
    const isLeader = (name: string): boolean =>
      leads === undefined ? name === core[0] : leads(name, ran);
    const machines = names.map((name, index) => ({
      name,
      index,
      process: {
        boot: 1,
        startedUs: 0,
        clock: { read: () => ({}), peek: () => ({ leaderUs: 0 }) },
        node: {
          membership: {
            members: {
              get: (subject: string) => ({
                state:
                  holds?.(name, subject, !core.includes(subject)) ??
                  (core.includes(subject) ? 'alive' : 'failed'),
                boot: 1,
              }),
            },
          },
          election: {
            waitsUs: () => 0,
            isStarting: () => false,
            change: { requested: null },
            isHeld: () => isLeader(name),
            termOf: () => (isLeader(name) ? 1 : 0),
            leaderOf: () => ({ leader: names.find(isLeader) ?? null }),
          },
        },
      },
    }));
    const world = {
      plan,
      machines,
      marks,
      network,
      messagePath: { replayed: () => replayed },
      nowUs: 0,
      voters: () => namedVoters(names),
      run(this: { nowUs: number }, untilUs: number) {
        this.nowUs = untilUs;
        ran += 1;
        network.counters.sent += sent;
        replayed += answered;
        happens?.(marks, ran);
      },
      tell: (kind: string, machine: { name: string } | null) => {
        if (kind === 'left-out') core = core.filter((name) => name !== machine?.name);
      },
      crash: () => {},
      pause: () => {},
      resume: () => {},
    } as unknown as World;
    const observer = new Observer(plan);
    checkCore(world, new Observer(plan));
    if (core.length < names.length) {
      core = names;
      ran = 0;
      world.nowUs = 0;
      return { world, observer, broken: () => observer.violations.list.map(({ id }) => id) };
    }
  }
}

const after = (
  phase: (world: World, observer: Observer) => void,
  behaviour: Behaviour,
): InvariantId[] => {
  const { world, observer, broken } = fakeWorld(behaviour);
  phase(world, observer);
  return broken();
};

describe('the check of the calm at the end', () => {
  it('reports nothing in a quiet cluster', () => expect(after(checkSteady, {})).toEqual([]));
  it('reports live.L5 for a suspicion during the calm, not for one before it', () => {
    expect(
      after(checkSteady, { happens: (marks, ran) => ran === 2 && marks.hit('held-suspect') }),
    ).toEqual(['live.L5']);
    expect(
      after(checkSteady, { happens: (marks, ran) => ran === 1 && marks.hit('held-suspect') }),
    ).toEqual([]);
  });
  it('reports resource.R4 for datagrams that no timer explains', () =>
    expect(after(checkSteady, { sent: 1e6 })).toEqual(['resource.R4']));
  it('accepts datagrams that answer replayed ones', () =>
    expect(after(checkSteady, { sent: 1e6, answered: 1e6 })).toEqual([]));
});

describe('the check of a short pause', () => {
  it('reports nothing if the pause has no effect', () =>
    expect(after(checkShortPause, {})).toEqual([]));
  it('reports live.L6 for a failure, and for a suspicion that stays', () => {
    expect(after(checkShortPause, { happens: (marks) => marks.hit('held-failed') })).toEqual([
      'live.L6',
    ]);
    expect(after(checkShortPause, { holds: () => 'suspect' })).toEqual(['live.L6']);
  });
});

describe('the check of a majority that goes on alone', () => {
  it('reports nothing if the majority notices who is missing, and keeps its leader', () =>
    expect(after(checkCore, {})).toEqual([]));
  it('reports live.L1 if it holds a node outside alive for ever', () => {
    expect(after(checkCore, { holds: () => 'alive' })).toEqual(['live.L1']);
  });
  it('reports live.L3 if nobody leads', () =>
    expect(after(checkCore, { leads: () => false })).toContain('live.L3'));
  it('reports live.L4 if a node outside leads', () => {
    expect(after(checkCore, { leads: () => true })).toContain('live.L4');
  });
  it('reports live.L9 if the majority loses a member or changes its leader', () => {
    let looks = 0;
    const losesOne = (_: string, subject: string, isOut: boolean): State =>
      isOut || (subject === 'n1' && (looks += 1) > 60) ? 'failed' : 'alive';
    expect(after(checkCore, { holds: losesOne })).not.toContain('live.L1');
    let first: string | null = null;
    let last: string | null = null;
    const moves = (name: string, ran: number): boolean => {
      first ??= name;
      last = name;
      return ran === 0 ? name === first : name === last;
    };
    expect(after(checkCore, { leads: moves })).toContain('live.L9');
  });
  it('reports live.L7 if another leader is elected', () => {
    expect(after(checkCore, { happens: (marks) => marks.hit('elected') })).toEqual(['live.L7']);
  });
});

describe('excuses', () => {
  const change = (count: number, process: (index: number) => unknown): string | null => {
    const { world } = fakeWorld({});
    for (const machine of world.machines.slice(0, count))
      Object.assign(machine, { process: process(machine.index) });
    return excuseFor(world);
  };
  const waiting = (startedUs: number) => () => ({
    startedUs,
    clock: { read: () => ({}) },
    node: { election: { waitsUs: () => 1 } },
  });
  it('do not exist while a majority of the voters runs and votes', () => {
    expect(change(0, () => null)).toBe(null);
    expect(change(2, () => null)).toBe(null);
    expect(change(5, waiting(-1e9))).toBe(null); // waits for ever: a bug, and no excuse
  });
  it('exist if a majority of the voters is gone or has just started', () => {
    expect(change(3, () => null)).toMatch('fewer than a majority');
    expect(change(3, waiting(0))).toMatch('wait until earlier leases have ended');
  });
});
