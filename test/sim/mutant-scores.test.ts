import { expect, it, vi } from 'vitest';
import * as pool from '../../sim/harness/pool.ts';
import { scoreMutants } from '../../sim/harness/score.ts';

// Test files share their modules, so `vi.mock` would come too late after some of them.
function scoreWhere(fails) {
  vi.spyOn(pool, 'runTasks').mockImplementation(async (tasks, { mutant }) =>
    tasks
      .flatMap(({ seeds }) => seeds)
      .map((seed) => ({ seed, verdict: fails(seed, mutant) ? 'safety' : 'pass', words: 'broken' })),
  );
  return scoreMutants([{ id: 'bug' }], { budget: 5, jobs: 1, sweeps: 1, scenarios: [] });
}

it('counts a seed that fails only with the planted bug', async () => {
  const scores = await scoreWhere((seed, mutant) => seed === 3 && mutant !== undefined);
  expect(scores).toMatchObject([{ killer: 'safety', seeds: [3] }]);
});

it('refuses a seed that fails by itself', async () => {
  await expect(scoreWhere((seed) => seed === 3)).rejects.toThrow('seed 3 also fails without bug');
});
