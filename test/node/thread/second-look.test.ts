import { expect, it, vi } from 'vitest';
import { threeVoters } from '../../support/machines.ts';

/** `a` holds a lock, and its node has not got to the orders in its port. */
async function behind() {
  const { world, a, b } = await threeVoters();
  const lease = await world.until(a.campaign('lock'), 2_000);
  await world.run(100);
  const { thread, local } = world.machine('a');
  thread.isStalled = true;
  local.driver.takeOrders = () => thread.obey();
  return { world, a, b, lease, local };
}

it('a lock whose release has not left its node is not refused to waitMs: 0', async () => {
  const { world, b, lease } = await behind();
  await lease.release();
  expect(await world.until(b.tryAcquire('lock', { waitMs: 0 }), 100)).not.toBeNull();
});

it('callers of a lock that is held are refused in a few round trips, and share their pings', async () => {
  const { world, a, b, local } = await behind();
  world.machine('a').thread.isStalled = false;
  const names = Array.from({ length: 20 }, (_, i) => `lock-${i}`);
  await world.until(Promise.all(names.map((name) => a.campaign(name))), 1_000);
  let pings = 0;
  local.driver.takeOrders = () => void (pings += 1);
  const tries = names.map((name) => b.tryAcquire(name, { waitMs: 0 }));
  expect(new Set(await world.until(Promise.all(tries), 30))).toEqual(new Set([null]));
  expect(pings).toBeGreaterThan(0);
  expect(pings).toBeLessThan(5);
});

it('a holder that does not answer delays the refusal by half a renewal time', async () => {
  const { world, b } = await behind();
  world.pause('a');
  const refused = b.withLock('lock', Boolean, { waitMs: 0 }).catch(({ details }) => details);
  expect(await world.until(refused, 100)).toMatchObject({ reason: 'held', holder: 'a' });
});

it('a notice reaches a listener whose subscription has not left its thread', async () => {
  const { world, a, b } = await behind();
  const heard: unknown[] = [];
  a.subscribe('news', () => void heard.push('news'));
  b.broadcast('news').catch(() => {});
  await world.run(100);
  expect(heard).toEqual(['news']);
});

it('pings take few steps of an election with a backlog, but send each new order', async () => {
  const { lease, local } = await behind();
  const { driver } = local;
  vi.spyOn(driver.election, 'nextDeadlineUs', 'get').mockReturnValue(-Infinity);
  const advance = vi.spyOn(driver.election, 'advance');
  for (let i = 0; i < 10; i += 1) driver.sendOrdered();
  expect(advance).toHaveBeenCalledTimes(2);
  await lease.release();
  driver.sendOrdered();
  expect(advance).toHaveBeenCalledTimes(3);
});

it('each ping sends what has become due, also without a new order', async () => {
  const { driver } = (await behind()).local;
  const advance = vi.spyOn(driver.election, 'advance');
  const due = vi.spyOn(driver.election, 'nextDeadlineUs', 'get');
  advance.mockImplementation(() => void due.mockReturnValue(Infinity));
  for (let i = 0; i < 10; i += 1) {
    due.mockReturnValue(-Infinity); // as after a voter's answer, for which a release had to wait
    driver.sendOrdered();
  }
  expect(advance).toHaveBeenCalledTimes(10);
});
