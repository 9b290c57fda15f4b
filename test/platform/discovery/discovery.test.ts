import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LOCAL_NETWORK } from '../../../src/common/address.ts';
import { Events } from '../../../src/node/events/events.ts';
import {
  type Announcement,
  announcementReader,
  encodeAnnouncement,
} from '../../../src/platform/discovery/announcement.ts';
import { Discovery } from '../../../src/platform/discovery/discovery.ts';
import {
  type MulticastGroup,
  bindAddressOf,
  multicastGroups,
} from '../../../src/platform/discovery/multicast-socket.ts';
import type { LocalNode } from '../../../src/node/local-node.ts';
import { Seeds } from '../../../src/platform/network/seeds.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { clusterTag } from '../../../src/transport/envelope.ts';
import { Zones } from '../../../src/transport/zones.ts';
import { fakeAllTimers } from '../../support/fake-time.ts';

const TAG = clusterTag('test');
const read = announcementReader(TAG);

beforeEach(() => fakeAllTimers());
afterEach(() => vi.useRealTimers());

/** A node at 127.0.0.1:7946 that looks for others. */
class Looking {
  readonly sent: Announcement[] = [];
  readonly joined: (readonly string[])[] = [];
  readonly warnings: string[] = [];
  readonly events = new Events(silentLogger, { elapsedUs: () => 0 }, { setTimer: () => () => {} });
  readonly members: { name: string; state: string; address: string }[] = [
    { name: 'me', state: 'alive', address: '127.0.0.1:7946' },
  ];
  readonly seeds = new Seeds([], null, silentLogger);
  readonly zones = new Zones(null);
  openSocket = async (
    _: MulticastGroup,
    onDatagram: (bytes: Uint8Array, host: string) => void,
  ): Promise<{ send(bytes: Uint8Array): void; close(): void }> => {
    this.#receive = onDatagram;
    return { send: (bytes) => this.sent.push(read(bytes)!), close: () => {} };
  };
  close = (): void => this.events.emit('closed', { reason: 'closed' });
  #receive = (_bytes: Uint8Array, _host: string): void => {};

  async start(): Promise<this> {
    this.events.on('warning', ({ code }) => this.warnings.push(code));
    const node = {
      name: 'me',
      members: () => this.members,
      join: (addresses: string[]) => this.joined.push(addresses),
      events: this.events,
    } as unknown as LocalNode;
    const settings = { bind: '127.0.0.1:7946', advertise: null, cluster: 'test' };
    new Discovery(
      settings,
      this.seeds,
      this.zones,
      node,
      (...args) => this.openSocket(...args) as never,
    ).start(7946);
    await vi.advanceTimersByTimeAsync(0);
    return this;
  }

  /**
   * Delivers an announcement of `host:port`. An IPv6 host has no brackets, as sockets report it.
   */
  hear(address: string, isQuestion = false, tag = TAG): void {
    const colon = address.lastIndexOf(':');
    const port = Number(address.slice(colon + 1));
    this.#receive(encodeAnnouncement(tag, { port, isQuestion }), address.slice(0, colon));
  }

  /** Adds `count` members. */
  meet(count: number): void {
    for (let i = 1; i <= count; i += 1)
      this.members.push({ name: `n${i}`, state: 'alive', address: `127.0.1.${i}:7946` });
  }
}

describe('a node that looks for others on its network', () => {
  it('asks at once, and then less and less often while it is alone', { tags: 'slow' }, async () => {
    const node = await new Looking().start();
    const counts = [node.sent.length];
    for (const ms of [1_000, 2_000, 4_000, 8_000]) {
      await vi.advanceTimersByTimeAsync(ms);
      counts.push(node.sent.length);
    }
    expect(counts).toEqual([1, 2, 3, 4, 5]);
    expect(node.sent[0]).toEqual({ port: 7946, isQuestion: true });
    await vi.advanceTimersByTimeAsync(3_600_000);
    expect(node.sent.length).toBeLessThan(70);
  });

  it('asks often again after it has lost all other members', async () => {
    const node = await new Looking().start();
    node.meet(1);
    await vi.advanceTimersByTimeAsync(70_000);
    const before = node.sent.length;
    node.members[1]!.state = 'failed';
    await vi.advanceTimersByTimeAsync(1_000);
    expect(node.sent.length).toBe(before + 1);
  });

  it('tries to join through a node that announces itself, and answers one that asks', async () => {
    const node = await new Looking().start();
    expect(node.seeds.unresolved).toEqual([LOCAL_NETWORK]);
    node.hear('127.0.0.2:7946', true);
    await vi.advanceTimersByTimeAsync(1);
    expect(node.joined).toEqual([['127.0.0.2:7946']]);
    expect(node.sent.at(-1)).toEqual({ port: 7946, isQuestion: false });
    expect(node.seeds.unresolved).toEqual([]);
  });

  it('uses a link-local address on the interface where it was heard, and no other IPv6 address', async () => {
    const node = await new Looking().start();
    node.hear('fe80::2%eth1:7946');
    node.hear('2001:db8::2:7946');
    await vi.advanceTimersByTimeAsync(1);
    expect(node.joined).toEqual([['[fe80::2]:7946']]);
    expect(node.zones.suffix('[fe80::2]:7946')).toBe('%eth1');
  });

  it('ignores itself, members, other clusters and other networks', async () => {
    const node = await new Looking().start();
    node.meet(1);
    node.hear('127.0.0.1:7946', true);
    node.hear('127.0.0.2:7946', true, TAG + 1);
    node.hear('10.0.0.1:7946', true);
    node.hear('127.0.1.1:7946');
    await vi.advanceTimersByTimeAsync(5_000);
    expect([node.joined, node.sent.length]).toEqual([[], 1]);
  });

  it('gives a newcomer time to join by itself if it has other members', async () => {
    const node = await new Looking().start();
    node.meet(1);
    node.hear('127.0.0.2:7946', true);
    node.hear('127.0.0.3:7946', true);
    await vi.advanceTimersByTimeAsync(2_000);
    expect(node.joined).toEqual([]);
    node.members.push({ name: 'new', state: 'alive', address: '127.0.0.2:7946' });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(node.joined).toEqual([['127.0.0.3:7946']]);
  });

  it.each([0, 200])(
    'sends and stores little under a flood of forged announcements, with %i other members',
    { tags: 'slow' },
    async (others) => {
      const node = await new Looking().start();
      node.meet(others);
      const sentBefore = node.sent.length;
      for (let ms = 0; ms < 5_000; ms += 10) {
        for (let i = 0; i < 100; i += 1) node.hear(`127.${ms % 250}.${i}.9:${1 + ms}`, true);
        await vi.advanceTimersByTimeAsync(10);
      }
      expect(node.sent.length - sentBefore).toBeLessThanOrEqual(8);
      expect(node.joined.length).toBeLessThanOrEqual(6);
      expect(Math.max(...node.joined.map((addresses) => addresses.length))).toBeLessThanOrEqual(8);
    },
  );

  it('rarely tries an announced address if there are many members, so that a forged one does not make all of them send', async () => {
    const nodes = await Promise.all(Array.from({ length: 200 }, () => new Looking().start()));
    for (const node of nodes) {
      node.meet(199);
      node.hear('127.0.0.2:7946');
    }
    await vi.advanceTimersByTimeAsync(5_000);
    expect(nodes.filter(({ joined }) => joined.length > 0).length).toBeLessThan(25); // about 5
  });

  it('rarely answers if there are many members, so that only a few of them do', async () => {
    const nodes = await Promise.all(Array.from({ length: 200 }, () => new Looking().start()));
    for (const node of nodes) {
      node.meet(199);
      node.sent.length = 0;
      node.hear('127.0.0.2:7946', true);
    }
    await vi.advanceTimersByTimeAsync(100);
    const answers = nodes.reduce((sum, { sent }) => sum + sent.length, 0);
    expect(answers).toBeLessThan(25); // about 5
  });

  it('warns once if another program blocks the port, and tries again', async () => {
    const node = new Looking();
    const { openSocket } = node;
    node.openSocket = () => Promise.reject(new Error('bind EADDRINUSE'));
    await node.start();
    await vi.advanceTimersByTimeAsync(10_000);
    expect(node.warnings).toEqual(['discovery-unavailable']);
    node.openSocket = openSocket;
    await vi.advanceTimersByTimeAsync(16_000);
    expect(node.sent.length).toBe(1);
  });

  it('warns once when no send succeeds, and again only after one has', async () => {
    const node = new Looking();
    let error: string | null = 'send EPERM';
    node.openSocket = async () => ({ send: async () => error, close: () => {} });
    await node.start();
    await vi.advanceTimersByTimeAsync(10_000);
    expect(node.warnings).toEqual(['discovery-unavailable']);
    error = null;
    await vi.advanceTimersByTimeAsync(60_000);
    expect(node.warnings).toHaveLength(1);
    error = 'send EPERM';
    await vi.advanceTimersByTimeAsync(60_000);
    expect(node.warnings).toHaveLength(2);
  });

  it('stops when it is closed', async () => {
    const node = await new Looking().start();
    node.hear('127.0.0.2:7946', true);
    node.close();
    expect(vi.getTimerCount()).toBe(0);
  });
});

it('multicast by IPv4 needs one socket for all interfaces, and by IPv6 one for each', () => {
  expect(
    multicastGroups(['10.0.0.1', 'fe80::1%eth0', 'fe80::2%eth0', '10.0.1.1', 'fe80::1%eth1']),
  ).toEqual([
    { address: '224.0.0.251', interfaces: ['10.0.0.1', '10.0.1.1'] },
    { address: 'ff02::fb%eth0', interfaces: ['::%eth0'] },
    { address: 'ff02::fb%eth1', interfaces: ['::%eth1'] },
  ]);
});

it('only Linux binds the multicast group', () => {
  expect(bindAddressOf('224.0.0.251', 'linux')).toBe('224.0.0.251');
  for (const platform of ['darwin', 'freebsd', 'win32']) {
    expect(bindAddressOf('224.0.0.251', platform)).toBe('0.0.0.0');
    expect(bindAddressOf('ff02::fb%en0', platform)).toBe('::');
  }
});
