import { expect, it } from 'vitest';
import { humanLine, writeReplicaWait } from '../../../cli/agent/event-lines.ts';
import { Replicas } from '../../support/replicas.ts';

const lone = () => new Replicas({ minReplicas: 1, seedsCacheMs: 10_000 });

it('look-ups that fail now and then do not start the wait again', async () => {
  const app = lone();
  let count = 0;
  app.listed = () => ((count += 1) % 10 === 0 ? null : app.addresses('a'));
  app.up('a');
  expect(await app.when('a leader', () => app.leaders.length === 1)).toBeLessThan(17_000);
});

it('a look-up that fails does not decide, although the wait is over', async () => {
  const app = lone();
  app.up('a');
  await app.pass(5_000);
  app.listed = () => null;
  await app.pass(15_000);
  expect(app.votersAt('a')).toBe('');
});

it('the command line counts down, and is silent afterwards', async () => {
  const app = lone();
  const lines: string[] = [];
  writeReplicaWait(app.start('a').local, (line) => void lines.push(humanLine(line)));
  await app.pass(30_000);
  expect(lines).toEqual([
    expect.stringMatching(/waits for cached answers.* [78] s left/),
    expect.stringMatching(/ [23] s left/),
  ]);
});

it('a lock that is refused during the wait raises no alarm', async () => {
  const app = lone();
  const locked = app.up('a').withLock('lock', () => {}, { waitMs: 0 });
  await expect(app.until(locked, 5_000)).rejects.toThrow('there is no quorum');
  expect(app.codes).toEqual([]);
});

it('a further process of a replica is not ready during the wait', async () => {
  const app = lone();
  const { settings } = app.start('a').local;
  const sibling = app.observe('x');
  Object.assign(app.machine('x').local.settings, { machineNode: settings });
  await app.pass(5_000);
  expect(sibling.health()).toMatchObject({
    ready: false,
    reasons: [expect.stringContaining('in no cluster yet')],
  });
  await app.when('ready', () => sibling.health().ready);
});
