import { expect, it, vi } from 'vitest';
import { explore } from '../../sim/model-checking/explore.ts';
import { FoundingModel } from '../../sim/model-checking/founding/founding-model.ts';
import { FOUNDING_STARTS } from '../../sim/model-checking/founding/starts.ts';
import { QuietPeriod } from '../../src/node/replicas/quiet-period.ts';

const RELEASE = { tags: ['release', 'slow'], timeout: 900_000 };
/** With these options, replicas begin a cluster most readily. */
const BOLDEST = [{ min: 1, seedsListAll: true }];

function search(start, mishaps: number, options?, changes = {}) {
  const model = new FoundingModel({ ...FOUNDING_STARTS[start], ...changes }, mishaps, options);
  return explore(start, { mishaps, depth: Infinity, budgetMs: Infinity }, () => true, model);
}
const SAFE = { isAll: true, counterexample: null };

it.each(['replica-restarts', 'two-names'])(
  'no second cluster begins from %s',
  { tags: 'slow' },
  (start) => {
    expect(search(start, 1, BOLDEST)).toMatchObject(SAFE);
  },
);

it('one does behind a cache if the quiet period lasts only a lease, as in 0.5', () => {
  vi.spyOn(QuietPeriod.prototype, 'endMs').mockImplementation(function (_, marginMs) {
    return this.snapshot().sinceMs + marginMs;
  });
  const { counterexample } = search('replica-restarts', 1, BOLDEST, { founders: ['c'] });
  expect(counterexample.trace.at(-1)).toMatchObject({
    step:
      'c begins a cluster with the voters c: ' +
      'its members are c, and a look-up gave the addresses 1',
    leaders: ['one elected by b', 'one elected by c'],
  });
});

it.each(Object.keys(FOUNDING_STARTS))('none begins from %s with any options', RELEASE, (start) => {
  expect(search(start, 1)).toMatchObject(SAFE);
});

it('nor from two-names with two mishaps', RELEASE, () => {
  expect(search('two-names', 2, BOLDEST)).toMatchObject(SAFE);
});

it('two names can hide a cluster that moves from one to the other and back', RELEASE, () => {
  const { actors } = FOUNDING_STARTS['address-reused'];
  const { counterexample } = search('two-names', 2, BOLDEST, { actors });
  expect(counterexample.trace.at(-1).leaders).toEqual(['one elected by d', 'one elected by c']);
});

it('a first list that outlives its holders gives two leaders, as in 0.6', RELEASE, () => {
  const changes = { doListsOutliveHolders: true };
  const { counterexample } = search('founder-replaced', 1, BOLDEST, changes);
  expect(counterexample.trace.at(-1).leaders).toHaveLength(2);
});
