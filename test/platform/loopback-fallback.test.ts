import { expect, it } from 'vitest';
import { LoopbackFallback } from '../../src/platform/network/loopback-fallback.ts';

const SELF = { name: 'box', address: '10.0.0.1:7946', state: 'alive', machine: 7 };
const SIBLING = { ...SELF, name: 'box~7956', address: '10.0.0.1:7956' };
const LOOPBACK = '127.0.0.1:7956';
const BYTES = new Uint8Array(1);

async function box({ own = '10.0.0.1', isAddressGiven = false } = {}) {
  const host = { own, nowMs: 0, checks: 0, failures: [], sent: [] };
  const send = (_, to) => host.sent.push(to);
  const fallback = new LoopbackFallback(
    { open: (handlers) => (host.socket = handlers), send, probe: send },
    {
      hasAddress: async (address) => ((host.checks += 1), address.startsWith(`${host.own}:`)),
      monotonicMs: () => host.nowMs,
      isAddressGiven,
    },
  );
  await fallback.transport.open({ onDatagram() {}, onSendFailure: (to) => host.failures.push(to) });
  host.wait = async () => {
    for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
    host.nowMs += 500;
  };
  host.learn = (member) => (fallback.onMember(member, SELF), host.wait());
  host.routeTo = async ({ address }, datagrams = 4) => {
    for (let i = 0; i < datagrams; i += 1) {
      fallback.transport.send(BYTES, address);
      await host.wait();
    }
    return host.sent.at(-1);
  };
  return host;
}

it.each([SIBLING, { ...SIBLING, name: 'agent' }])(
  'reaches $name by loopback while the address is lost, without any send error',
  async (peer) => {
    const host = await box();
    await host.learn(peer);
    expect(await host.routeTo(peer)).toBe(peer.address);
    host.own = null;
    expect(await host.routeTo(peer)).toBe(LOOPBACK);
    host.own = '10.0.0.1';
    expect(await host.routeTo(peer)).toBe(peer.address);
  },
);

it('acts on the first send error, and reports a refusal for the advertised address', async () => {
  const host = await box();
  await host.learn(SIBLING);
  host.own = null;
  host.socket.onSendFailure(SIBLING.address, 'unreachable', 'ENETUNREACH');
  await host.wait();
  expect(await host.routeTo(SIBLING, 1)).toBe(LOOPBACK);
  host.socket.onSendFailure(LOOPBACK, 'refused', 'ECONNREFUSED');
  expect(host.failures).toEqual([SIBLING.address, LOOPBACK, SIBLING.address]);
});

it('does not ask the system again about a process that answers', async () => {
  const host = await box();
  await host.learn(SIBLING);
  for (let i = 0; i < 10; i += 1) {
    await host.routeTo(SIBLING, 2);
    host.socket.onDatagram(BYTES, SIBLING.address);
  }
  expect(host.checks).toBe(1);
});

it('reaches a sibling whose address was lost before this process started', async () => {
  const host = await box({ own: null });
  await host.learn(SIBLING);
  expect(await host.routeTo(SIBLING, 1)).toBe(LOOPBACK);
});

it.each([
  ['a container with the same machine', { name: 'other', address: '10.0.0.2:7956' }, false],
  ["a router's address", { address: '192.0.2.1:17956' }, true],
  ['another machine', { machine: 8 }, false],
])('never takes loopback to %s', async (_, facts, isAddressGiven) => {
  const host = await box({ isAddressGiven });
  const peer = { ...SIBLING, ...facts };
  await host.learn(peer);
  host.own = null;
  expect(await host.routeTo(peer)).toBe(peer.address);
});

it.each([{ name: 'other', machine: 8 }, { state: 'failed' }, { address: '10.0.0.9:7956' }])(
  'leaves the lost address to its next owner after %o',
  async (change) => {
    const host = await box({ own: null });
    await host.learn(SIBLING);
    await host.learn({ ...SIBLING, ...change });
    expect(await host.routeTo(SIBLING)).toBe(SIBLING.address);
  },
);
