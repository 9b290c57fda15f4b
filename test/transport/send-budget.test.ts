import { describe, expect, it } from 'vitest';
import { silentLogger } from '../../src/common/logger.ts';
import { ELECTION_KIND } from '../../src/election/messages.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import { clusterTag } from '../../src/transport/envelope.ts';
import { DatagramMessageTransport, datagramOf } from '../../src/transport/message-transport.ts';
import { createUdpTransport } from '../../src/platform/network/udp-socket.ts';

/** What Linux grants with its usual `net.core.wmem_max`. */
const BUFFER_BYTES = 425_984;
const head = { from: 'a', boot: 1, incarnation: 2, digest: 3, health: 0, seq: 4 };
const ping = { ...head, kind: Kind.ping, target: 'b', updates: [], asksVersion: false };
const gossip = { ...head, kind: Kind.gossip, updates: [] };
const bye = { kind: ELECTION_KIND, from: 'a', boot: 1, config: 0, type: 'bye', id: 1, drainMs: 0 };
const hosts = (count: number) => Array.from({ length: count }, (_, i) => `10.0.0.${i + 1}:7946`);

async function opened(sendBufferBytes = BUFFER_BYTES, ofNode = {}) {
  const sent: string[] = [];
  const clock = { nowMs: 0 };
  let handlers;
  const socket = {
    open: async (given) => ((handlers = given), { bound: '10.0.1.1:7946', sendBufferBytes }),
    send: (_, to) => void sent.push(to),
  };
  const wire = new DatagramMessageTransport(socket, 'test', silentLogger, () => clock.nowMs);
  await wire.open(ofNode);
  const passes = (message, to) => {
    const before = sent.length;
    wire.send(message, to);
    return sent.length > before;
  };
  const call = (count, rounds, message = ping) => {
    for (let i = 0; i < rounds; i += 1) for (const to of hosts(count)) wire.send(message, to);
  };
  const hear = (from) => handlers.onDatagram(new Uint8Array(1), from);
  return { wire, sent, clock, passes, call, hear, handlers };
}

describe('with many hosts switched off', () => {
  it.each([100, 250])('repeats to %d of them leave a quarter of the buffer', async (count) => {
    const { wire, sent, call } = await opened();
    call(count, 8);
    expect(new Set(sent).size).toBe(count);
    expect(sent.length * 1_000).toBeLessThan(0.75 * BUFFER_BYTES);
    expect(wire.counters['send-buffer.limit']).toBe(8 * count - sent.length);
  });

  it('elections, and requests to whoever answers or is new, still go out', async () => {
    const { passes, call, hear } = await opened();
    call(250, 8);
    const [absent, live] = hosts(2);
    expect([passes(ping, absent), passes(gossip, absent)]).toEqual([false, false]);
    expect(passes(bye, absent)).toBe(true);
    expect(passes(ping, '10.0.2.1:7946')).toBe(true);
    hear(live);
    expect(passes(ping, live)).toBe(true);
  });

  it('they are asked again when the kernel has dropped what waited', async () => {
    const { passes, call, clock } = await opened();
    call(100, 8);
    clock.nowMs = 2_999;
    expect(passes(ping, hosts(1)[0])).toBe(false);
    clock.nowMs = 3_000;
    expect(passes(ping, hosts(1)[0])).toBe(true);
  });

  it('nothing is held back if the buffer has room', async () => {
    const { sent, call } = await opened(4 * 1024 * 1024);
    call(100, 8);
    expect(sent).toHaveLength(800);
  });
});

it('gossip, which nobody answers, keeps no ping from a healthy member', async () => {
  const { sent, call } = await opened();
  call(100, 5, gossip);
  call(100, 1);
  expect(sent).toHaveLength(600);
});

it.runIf(process.platform === 'linux')('a socket asks for a larger send buffer', async () => {
  const socket = createUdpTransport({ bind: '127.0.0.1:0' });
  const { sendBufferBytes } = await socket.open({ onDatagram() {}, onSendFailure() {} });
  await socket.close();
  expect(sendBufferBytes).toBeGreaterThan(212_992);
});

it('a member that answers from another of its addresses is not taken for switched off', async () => {
  const [advertised] = hosts(1);
  const ofNode = { addressOf: () => advertised, onMessage: () => {} };
  const { passes, handlers } = await opened(BUFFER_BYTES, ofNode);
  const answer = Uint8Array.from(datagramOf(ping, clusterTag('test')));
  for (let i = 0; i < 1_000; i += 1) {
    expect(passes(ping, advertised)).toBe(true);
    handlers.onDatagram(answer, '10.0.9.9:7946');
  }
});
