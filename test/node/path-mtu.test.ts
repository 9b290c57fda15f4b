import { expect, it, vi } from 'vitest';
import { createRandom } from '../../src/common/random.ts';
import { PathMtuWatch } from '../../src/node/diagnostics/path-mtu.ts';
import type { DatagramMessageTransport } from '../../src/transport/message-transport.ts';
import { localOf } from '../support/local-node.ts';
import { TestMachines, threeVoters } from '../support/machines.ts';

/** `a` bids for many names, while `b` gets only the datagrams that pass. */
async function busyPath(passes: (bytes: number) => boolean) {
  const { world, a, c } = await threeVoters();
  await world.run(2_000);
  const { driver } = localOf(a);
  new PathMtuWatch(driver, () => (driver.wire as DatagramMessageTransport).takeLargest(), 0);
  const socket = world.socket('b');
  const receive = socket.onDatagram.bind(socket);
  const filter = vi.spyOn(socket, 'onDatagram').mockImplementation((bytes, from) => {
    if (passes(bytes.length)) receive(bytes, from);
  });
  const losses: unknown[] = [];
  a.on('warning', ({ code, details }) => code === 'large-datagrams-lost' && losses.push(details));
  for (let i = 0; i < 40; i += 1) void a.campaign(String(i).padEnd(60, 'x'));
  driver.run(() => driver.membership.testSize('b', 1_232, () => {}));
  await world.run(20_000);
  const status = async () => {
    const asked = c.status();
    await world.run(3_000);
    return asked;
  };
  return { world, losses, status, repair: () => filter.mockRestore() };
}

it.each([
  [1_231, 1_100],
  [900, 0],
])('a path that carries only %i bytes is reported until it works', async (most, budgetBytes) => {
  const { world, losses, status, repair } = await busyPath((bytes) => bytes <= most);
  expect(losses).toEqual([{ member: 'a', peer: 'b', lostBytes: 1_232, budgetBytes }]);
  const isLoss = ({ code }: { code: string }) => code === 'large-datagrams-lost';
  const broken = await status();
  expect([broken.verdict, broken.warnings.some(isLoss)]).toEqual(['degraded', true]);
  repair();
  await world.run(5_000);
  expect((await status()).warnings.some(isLoss)).toBe(false);
});

it.each([0, 30, 100])('the loss of %i in 100 datagrams is not blamed on size', async (percent) => {
  const random = createRandom(1);
  expect((await busyPath(() => random.below(100) >= percent)).losses).toEqual([]);
});

it('the longest names, tags and values work beside nodes with larger datagrams', async () => {
  const world = new TestMachines();
  const voters = Array.from({ length: 9 }, (_, i) => String(i).padEnd(64, 'v'));
  // 1,188 is the default without the seal.
  const start = (i: number) =>
    world.start(voters[i]!, {
      voters,
      tags: { a: 'a'.repeat(230), b: 'b'.repeat(230) },
      packetBudgetBytes: i % 4 === 3 ? 1_400 : 1_188,
    }).node;
  const nodes = voters.map((_, i) => start(i));
  const [name, value] = ['n'.repeat(64), 'x'.repeat(256)];
  await world.run(3_000);
  const saving = nodes[1]!.campaign(name).then((lease) => lease.save(value));
  await world.run(1_000);
  await saving;
  world.kill(voters[1]!);
  await world.run(3_000);
  const again = start(1);
  await world.run(3_000);
  const saved = again.campaign(name).then((lease) => lease.saved());
  await world.run(1_000);
  expect(again.members.filter(({ state }) => state === 'alive')).toHaveLength(9);
  expect(await saved).toBe(value);
});
