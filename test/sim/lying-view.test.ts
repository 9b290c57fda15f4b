import { afterEach, describe, expect, it, vi } from 'vitest';
import { DIRECTED } from '../../sim/schedules/index.ts';
import { ElectionWorld } from '../../sim/schedules/election/world.ts';
import { MEMBERSHIP_SCHEDULES } from '../../sim/schedules/membership/membership.ts';
import { lie } from '../../sim/world/false-views.ts';

// This checks safety only. With a false view, a schedule may end differently, and a leader may come
// late. Half of the seeds of a swarm have such a view, too.
const schedules = DIRECTED.filter((schedule) => !MEMBERSHIP_SCHEDULES.includes(schedule));

describe('X64: a membership view that lies does not break safety', () => {
  const { view } = ElectionWorld.prototype;
  afterEach(() => void vi.restoreAllMocks());
  it.each(schedules.map(({ id, run }) => [id, run] as const))('in the schedule %s', (_, run) => {
    for (let seed = 1; seed <= 4; seed += 1) {
      const lies = vi.spyOn(ElectionWorld.prototype, 'view').mockImplementation(function (
        this: ElectionWorld,
      ) {
        return new Map(lie(seed, lies.mock.calls.length, this.nowUs, view.call(this)));
      });
      let words: string | null;
      try {
        words = run();
      } catch (error) {
        words = (error as Error).message;
      }
      expect(words ?? '', `lies of seed ${seed}`).not.toMatch(/^(safety|election)\./);
      vi.restoreAllMocks();
    }
  });
});
