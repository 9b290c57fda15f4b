import { expect, it } from 'vitest';
import { silentLogger } from '../../../src/common/logger.ts';
import { Kind } from '../../../src/membership/wire/messages.ts';
import { Seeds } from '../../../src/platform/network/seeds.ts';
import { Replicas } from '../../support/replicas.ts';

/** Watches each step for so long. */
const hasTwoLeaders = async (app: Replicas, ms: number) =>
  (await app.find(() => app.leaders.length > 1 || null, ms)) !== null;

it('restarted replicas begin no cluster beside those that a cache hides', async () => {
  const app = new Replicas({ minReplicas: 2, seedsCacheMs: 20_000 });
  await app.ready('a b');
  app.cache(20_000);
  await app.ready('c');
  await app.down('a b');
  for (const name of 'ab') app.up(name);
  expect(await hasTwoLeaders(app, 30_000)).toBe(false);
  expect(app.votersAt('a')).toBe('a b c');
});

it('a first start behind an outdated answer counts down, and raises no alarm', async () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, info: (_: object, text: string) => void lines.push(text) };
  const app = new Replicas({ minReplicas: 2, seedsCacheMs: 15_000, logger });
  const { listed } = app;
  app.listed = () => ['10.9.9.9:7946'];
  for (const name of 'ab') app.up(name);
  await app.pass(15_000);
  app.listed = listed;
  await app.pass(7_900);
  expect(app.node('b').health().reasons.join()).toContain('10 s left (seedsCacheMs)');
  expect(await app.when('a leader', () => app.leaders.length === 1)).toBeGreaterThan(10_000);
  expect(lines.filter((line) => line.includes('seedsCacheMs'))).toHaveLength(2);
  expect(app.codes.filter((code) => code !== 'record-doubtful')).toEqual([]);
});

it('an observer that follows the leader is as patient', async () => {
  const app = new Replicas({ minReplicas: 1, seedsCacheMs: 15_000 });
  app.up('a');
  const observer = app.observe('x');
  observer.on('warning', (warning) => app.warnings.push({ by: 'x', ...warning }));
  observer.leader('job');
  await app.when('a leader', () => app.leaders.length === 1);
  expect(app.codes.filter((code) => code !== 'record-doubtful')).toEqual([]);
});

it.each([
  [['10.0.0.1', 'in-file'], true],
  [['10.0.0.1', 'in-file', 'in-dns'], false],
  [['_app._udp.test'], false],
])('the answer for %j is free of caches: %s', async (given, isFresh) => {
  const seeds = new Seeds(given, null, silentLogger, {
    addresses: async (host) => ({
      records: ['10.0.0.2'],
      failure: null,
      isFresh: host === 'in-file',
    }),
    services: async () => [{ name: 'in-file', port: 1 }],
  });
  expect(await seeds.list(undefined)).toMatchObject({ failed: [], isFresh });
});

it('observers that come and go do not start the wait again', async () => {
  const app = new Replicas({ minReplicas: 1, seedsCacheMs: 5_000 });
  app.cache(0);
  app.up('a');
  for (const name of 'wxyz') {
    app.observe(name);
    await app.pass(3_000);
    await app.down(name);
  }
  expect(app.leaders).toEqual(['a']);
});

it('an observer at a listed address does, although no answer has found it silent', async () => {
  const app = new Replicas({ minReplicas: 1, seedsCacheMs: 10_000 });
  app.cache(0);
  app.up('a');
  await app.pass(8_000);
  app.observe('x');
  await app.pass(1_000);
  app.listed = () => app.addresses('a x');
  expect(await app.when('a leader', () => app.leaders.length === 1)).toBeGreaterThan(12_000);
});

it('a wait that starts over for ever ends in a warning', async () => {
  const app = new Replicas({ minReplicas: 1, seedsCacheMs: 4_000 });
  app.up('a');
  for (const name of 'bcdefg') {
    app.up(name);
    await app.pass(4_500);
    await app.down(name);
  }
  expect(app.leaders).toEqual([]);
  expect(app.warnings).toContainEqual(
    expect.objectContaining({ by: 'a', details: expect.objectContaining({ why: 'cache' }) }),
  );
});

it('a suspicion that is refuted does not start the wait again', async () => {
  const app = new Replicas({ minReplicas: 2, seedsCacheMs: 15_000 });
  for (const name of 'ab') app.up(name);
  await app.pass(10_000);
  app.cutOff('b');
  await app.when('a suspicion', () => app.node('a').members.some((m) => m.state === 'suspect'));
  await app.pass(200);
  app.cutOff('');
  expect(await app.when('a leader', () => app.leaders.length === 1)).toBeLessThan(12_000);
});

it('an outage of DNS does', async () => {
  const app = new Replicas({ minReplicas: 1, seedsCacheMs: 10_000 });
  const { listed } = app;
  app.up('a');
  await app.pass(8_000);
  app.listed = () => null;
  await app.pass(3_000);
  app.listed = listed;
  expect(await app.when('a leader', () => app.leaders.length === 1)).toBeGreaterThan(12_000);
});

it('no answer decides if a stranger has probed the replica during its look-up', async () => {
  const app = new Replicas({ minReplicas: 1 });
  const { listed } = app;
  const probe = { kind: Kind.ping, from: 'stranger', target: app.up('a').name };
  app.listed = (asker) => {
    app.machine('a').local.driver.admits(probe, '10.0.0.9:7946');
    return listed(asker);
  };
  await app.pass(8_000);
  expect(app.leaders).toEqual([]);
  app.listed = listed;
  await app.when('a leader', () => app.leaders.length === 1, 4_000);
});

it('a cache time that looks like seconds gets a warning', async () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void lines.push(text) };
  await new Replicas({ minReplicas: 1, seedsCacheMs: 30, logger }).ready('a');
  expect(lines.join()).toContain('for 30 s, give 30000');
});
