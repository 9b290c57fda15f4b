import { afterEach, describe, it, vi } from 'vitest';
import { DIRECTED } from '../directed/index.ts';
import { ElectionWorld } from '../directed/election/world.ts';
import { MEMBERSHIP_SCRIPTS } from '../directed/membership/membership.ts';
import { lie } from '../../sim/world/false-views.ts';

// This checks safety only. With a false view, a script may end differently, and a leader may come
// late. Half of the seeds of a swarm have such a view, too.
const scripts = DIRECTED.filter((script) => !MEMBERSHIP_SCRIPTS.includes(script));

/**
 * What the election says when a script goes on with the leader that it expected, and the lies have
 * chosen another. Any other error is a broken invariant or a bug.
 */
const OTHER_LEADER = /^BUG: (only the leader has the record|the node leads that name already)/;

describe('a membership view that lies does not break safety', () => {
  const { view } = ElectionWorld.prototype;
  afterEach(() => void vi.restoreAllMocks());
  for (const seed of [1, 2, 3, 4])
    it.each(scripts.map(({ id, run }) => [id, run] as const))(
      `in the script %s, with the lies of seed ${seed}`,
      { tags: seed === 1 ? [] : ['release'] },
      (_, run) => {
        const lies = vi.spyOn(ElectionWorld.prototype, 'view').mockImplementation(function (
          this: ElectionWorld,
        ) {
          return new Map(lie(seed, lies.mock.calls.length, this.nowUs, view.call(this)));
        });
        try {
          run();
        } catch (error) {
          if (!(error instanceof Error && OTHER_LEADER.test(error.message))) throw error;
        }
      },
    );
});
