import { expect, it } from 'vitest';
import { createTestCluster } from '../../../sim/testing/index.ts';
import { GuardedLogger, silentLogger } from '../../../src/common/logger.ts';
import { readTimes } from '../../../src/api/jobs/schedule/cron/due-times.ts';
import { withoutWarnings } from '../../../src/node/options/arguments.ts';
import { tags } from '../../../src/node/options/method-rules.ts';
import { checkOptions } from '../../../src/node/options/validate.ts';
import { readSecrets } from '../../../src/transport/sealing/secret.ts';

const HUGE = 'x'.repeat(1_000_000);

it('too many tags are refused before their values are read', () => {
  let reads = 0;
  const many = Object.fromEntries(Array.from({ length: 10_000 }, (_, i) => [`k${i}`, 'v']));
  const watched = new Proxy(many, { get: (_, key: string) => ((reads += 1), many[key]) });
  expect(() => withoutWarnings.one('setTags', 'tags', watched, tags)).toThrow('512 bytes');
  expect(() => checkOptions({ tags: watched })).toThrow('512 bytes');
  expect(reads).toBeLessThan(200);
});

it.each([
  [() => readTimes(`${'1,'.repeat(5_000)}1 * * * *`, 'UTC'), 'at most 4096 characters'],
  [() => checkOptions({ seeds: [HUGE] }), 'too long'],
  [() => checkOptions({ [HUGE]: 1 }), 'characters left out'],
  [() => checkOptions(Object.fromEntries(Array(1_000).fill(1).entries())), 'and 950 more'],
])('a huge argument gets a short error: %#', (call, words) => {
  expect(call).toThrow(words);
  expect(call).not.toThrow(/[^]{20000}/y);
});

it('a wrong key file has a short list of problems', () => {
  expect(readSecrets('x\n'.repeat(30_000)).problems.slice(4)).toEqual([
    expect.stringContaining('line 5 '),
    'and 29995 more problems',
  ]);
});

it('the logger gets a short copy of a huge error, and any other error as it is', () => {
  const logged: Error[] = [];
  const error = ({ err }: { err?: Error }): void => void logged.push(err!);
  const logger = GuardedLogger.of({ ...silentLogger, error });
  const huge = Object.assign(new TypeError('sync failed', { cause: new Error(HUGE) }), { code: 7 });
  const small = new Error('small', { cause: new Error('too') });
  for (const err of [huge, small]) logger.error({ err }, 'a job threw');
  expect(logged[0]).toMatchObject({ name: 'TypeError', message: 'sync failed', code: 7 });
  const { stack } = logged[0]!.cause as Error;
  expect(stack).toMatch(/characters left out[^]*huge-input\.test/);
  expect(stack!.length).toBeLessThan(17_000);
  expect((huge.cause as Error).message).toBe(HUGE);
  expect(logged[1]).toBe(small);
});

it('a huge list of receivers and a huge item are refused unread', async () => {
  await using cluster = createTestCluster({ voters: ['a'] });
  const node = cluster.node('a');
  function* endless() {
    for (;;) yield 'a';
  }
  for (const to of [endless(), Array(1_000_000).fill('a'), [HUGE]])
    await expect(node.broadcast('topic', '', { to })).rejects.toThrow(/^.{0,200}names/);
  const tooLong = 'at most 65536 characters';
  await expect(async () => node.distribute('work', [HUGE], () => {})).rejects.toThrow(tooLong);
  await expect(async () => node.locate('work', { item: HUGE })).rejects.toThrow(tooLong);
});
