import { describe, expect, it } from 'vitest';
import { faultsIn, notedIn } from '../../bench/suites/platforms/crontab/due-times.ts';
import { MANUAL, lineOf } from '../../bench/suites/platforms/manual.ts';
import { Work } from '../../bench/suites/platforms/work.ts';

function judged(...beats: string[]): Work {
  const work = new Work();
  for (const beat of beats) work.add(`noise\napp-1 | work ${beat}\n`);
  return work;
}

describe('the judge of the suite for platforms', () => {
  it('takes lines in any order, and twice', () => {
    const work = judged('7 b 2', '9 b 2', '1 a 1', '2 a 1', '1 a 1');
    expect(work.last).toEqual({ atS: 9, holder: 'b', term: 2 });
    expect(work.since(0)).toEqual({ tenures: 2, pauseS: 5 });
  });

  it('counts only the latest tenure, and only new lines, as work that is back', () => {
    const work = judged('1 a 1', '6 a 1', '7 a 2', '9 a 2');
    expect([0, 8, 10].map((fromS) => work.steadyS(fromS))).toEqual([2, 0, 0]);
  });

  it.each([
    ['side by side', ['1 a 1', '3 a 1', '2 b 2']],
    ['side by side on one machine', ['1 a 1', '2 a 2', '3 a 1']],
    ['in one term', ['1 a 1', '2 b 1']],
  ])('refuses two that work %s', (_, beats) => {
    expect(() => judged(...beats)).toThrow('two holders');
  });
});

it('the judge of a crontab finds a due time that is lost, and one that runs twice', () => {
  const at = (minute: number) => new Date(minute * 60_000).toISOString();
  const noted = notedIn([2, 4, 4, 8].map((minute) => `job ${at(minute)} n1`).join('\n'));
  expect(faultsIn(noted, { job: 2 }, 1, 8 * 60_000)).toEqual([
    `job ran 2 times for ${at(4)}`,
    `job ran 0 times for ${at(6)}`,
  ]);
});

it('the manual has the commands that the suite takes from it', () => {
  expect(lineOf(MANUAL.tryAgents, 'docker build')).toContain('deploy/Dockerfile');
  expect(MANUAL.shopFiles.Dockerfile).toMatch(/^FROM node:26-slim\n/);
});
