import { describe, expect, it } from 'vitest';
import { Input } from '../../sim/model-checking/cores.ts';
import { begin } from '../../sim/model-checking/starts.ts';
import { capture, NOW_US, restore } from '../../sim/model-checking/snapshot.ts';

/** Has all that the election core has: maps, sets, times, and objects that refer to each other. */
class Core {
  readonly sessions = new Map([
    [7, { untilUs: NOW_US + 500, names: new Set(['job']) }],
    [3, { untilUs: NOW_US, names: new Set<string>() }],
  ]);
  holder = this.sessions.get(7)!;
  term = 4;
  queue = [1, 2];
  tell = (): number => this.term;

  snapshot() {
    return { sessions: this.sessions, holder: this.holder, term: this.term, queue: this.queue };
  }

  restore({ holder, term }) {
    Object.assign(this, { holder, term });
  }
}

describe('snapshots of the election', () => {
  it('have all that decides what it does next', () => {
    const { cores, world } = begin('other-voters', 0)!;
    const [node] = world.nodes;
    // The second time, the result is not looked up, and the objects have been in other states.
    const twice = [true, false].map((isAnyLate) => {
      let state = node;
      const sent = [];
      for (const input of [
        Input.age,
        Input.run,
        Input.resign,
        Input.endJob,
        Input.age,
        Input.run,
      ]) {
        const outcome = cores.step(state, input, isAnyLate);
        sent.push(...outcome.sent.map((at) => cores.datagrams[at].text));
        state = outcome.node;
      }
      return sent;
    });
    expect(twice[0].length).toBeGreaterThan(4);
    expect(twice[1]).toEqual(twice[0]);
  });
});

describe('a snapshot of a core', () => {
  it('restores all values into the same objects', () => {
    const core = new Core();
    const { holder } = core;
    const before = capture(core);
    core.term = 5;
    core.queue.push(3);
    holder.names.clear();
    core.sessions.clear();
    core.holder = { untilUs: 0, names: new Set() };
    expect(capture(core).key).not.toBe(before.key);
    restore(before, 0);
    expect(capture(core).key).toBe(before.key);
    expect(core.holder).toBe(holder);
    expect(core.sessions.get(7)).toBe(holder);
    expect([...holder.names, ...core.queue, core.tell()]).toEqual(['job', 1, 2, 4]);
  });

  it('is the same for states that differ only in the time at which they were reached', () => {
    const [early, late] = [new Core(), new Core()];
    restore(capture(early), 100);
    expect(early.holder.untilUs).toBe(NOW_US + 400);
    expect(early.term).toBe(4);
    late.sessions.get(7)!.untilUs -= 100;
    late.sessions.get(3)!.untilUs -= 100;
    expect(capture(early).key).toBe(capture(late).key);
  });

  it('does not depend on the order in which a map was filled', () => {
    const [one, other] = [new Core(), new Core()];
    const [[id, session]] = [...other.sessions] as [[number, typeof other.holder]];
    other.sessions.delete(id);
    other.sessions.set(id, session);
    expect(capture(one).key).toBe(capture(other).key);
  });
});
