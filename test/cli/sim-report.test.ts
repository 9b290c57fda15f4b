import { runInThisContext } from 'node:vm';
import { expect, it, vi } from 'vitest';
import { MUTANTS } from '../mutants/index.ts';
import { DIRECTED, brokenScript } from '../directed/index.ts';
import { type Score, checkMutants, isMisfit } from '../../sim/harness/score.ts';
import { interruptible } from '../../cli/sim/options.ts';
import * as output from '../../cli/common/output.ts';
import { tableOf } from '../../cli/sim/mutants.ts';

const score = (id: string, killer: string | null, ...seeds: number[]): Score => ({
  id,
  bug: `bug ${id}`,
  file: 'f',
  killer,
  seeds,
  words: null,
});

it('the table of planted bugs says what found each, and which survived', () => {
  const scores = [
    score('a', 'live.L1', 1, 4, 9),
    score('b', 'schedule two-names'),
    score('c', null),
  ];
  expect(tableOf(scores).trimEnd().split('\n').slice(2)).toEqual([
    '| bug a | `live.L1` | 4 |',
    '| bug b | `schedule two-names` | directed |',
    '| bug c | `survived` | directed |',
  ]);
});

it('planted bugs name only scripts that exist', () => {
  const named = MUTANTS.flatMap(({ script }) => script ?? []);
  expect(named.length).toBeGreaterThan(30);
  expect(named.filter((name) => !DIRECTED.some(({ id }) => id === name))).toEqual([]);
});

it('all planted bugs that do not match the source any more are reported before any of them is run', async () => {
  const at = (id: string, find: string) => ({ id, bug: id, file: 'f', find, replace: '' });
  const read = (): Promise<string> => Promise.resolve('one(); two(); two();');
  await expect(checkMutants([at('fits', 'one();')], read)).resolves.toBeUndefined();
  await expect(
    checkMutants([at('gone', 'three();'), at('fits', 'one();'), at('twice', 'two();')], read),
  ).rejects.toThrow(/gone.*matches 0 times\n.*twice.*matches 2 times/);
});

it('a patch that names something that is gone does not count as a bug that was found', () => {
  const broken = (run) => {
    vi.spyOn(DIRECTED[0]!, 'run').mockImplementationOnce(run);
    return { verdict: 'safety', words: brokenScript(DIRECTED[0]!.id)!.words } as const;
  };
  expect(isMisfit(broken(() => runInThisContext('renamed.next()')))).toBe(true);
  expect(isMisfit(broken(() => runInThisContext('[].renamed()')))).toBe(true);
  expect(isMisfit(broken(() => 'two nodes lead'))).toBe(false);
});

it('the first Ctrl-C stops a sweep in good order, and none is caught after its end', () => {
  const written = vi.spyOn(output, 'writeNow').mockReturnValue();
  const interrupt = interruptible();
  expect(interrupt.isStopped()).toBe(false);
  process.emit('SIGINT');
  expect(interrupt.isStopped()).toBe(true);
  expect(written).toHaveBeenCalledWith(expect.stringContaining('Ctrl-C again'), 2);
  interrupt.done();
  const next = interruptible();
  expect(next.isStopped()).toBe(false);
  next.done();
});
