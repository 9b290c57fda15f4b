import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { silentLogger } from '../../src/common/logger.ts';
import type { ChangedEvent } from '../../src/node/events/types.ts';
import { Events } from '../../src/node/events/events.ts';
import type { ClusterNode } from '../../src/api/cluster-node.ts';
import { REMEMBERED_MAX } from '../../src/platform/storage/peer-cache.ts';
import { SEEDS_MAX } from '../../src/membership/limits.ts';
import { type NameService, Seeds } from '../../src/platform/network/seeds.ts';
import { clusterTag, writeEnvelope } from '../../src/transport/envelope.ts';
import { formatWarning } from '../../src/common/warnings/warnings.ts';
import { TestMachines } from '../support/machines.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import { fakeAllTimers } from '../support/fake-time.ts';

const names = ['a', 'b', 'c', 'd', 'e', 'f'];
let world: TestMachines;
let nodes: Map<string, ClusterNode>;
beforeEach(async () => {
  world = new TestMachines();
  nodes = new Map(names.map((name) => [name, world.start(name).node]));
  await world.run(3_000);
});
const batchesOf = (name: string): ChangedEvent[] => {
  const batches: ChangedEvent[] = [];
  nodes.get(name)!.on('changed', (event) => batches.push(event));
  return batches;
};
const said = ({ members, cause }: ChangedEvent): string =>
  `${cause}: ${members.map(({ member, previous }) => `${member.name} ${previous} to ${member.state}`).join(', ')}`;
const halves = (from: string, to: string): boolean => 'abc'.includes(from) === 'abc'.includes(to);

describe('changed', () => {
  it('reports a partition as one event, and its end as another', async () => {
    const batches = batchesOf('a');
    world.link = halves;
    await world.run(8_000);
    expect(batches.map(said)).toEqual(
      ['partition: d alive to failed, e alive to failed, f alive to failed'].map(
        (text) => expect.stringMatching(sorted(text)) as string,
      ),
    );
    world.link = () => true;
    await world.run(8_000);
    expect(batches.slice(1).map(({ cause }) => cause)).toEqual(['heal']);
    expect(
      batches
        .slice(1)
        .flatMap(({ members }) => members.map(({ member }) => member.name))
        .sort(),
    ).toEqual(['d', 'e', 'f']);
  });

  it('reports a crash and a leave with these causes', async () => {
    const batches = batchesOf('a');
    world.pause('f');
    await world.run(8_000);
    expect(batches.map(said)).toEqual(['crash: f alive to failed']);
    void nodes.get('e')!.close();
    await world.run(2_000);
    expect(batches.map(said).at(-1)).toBe('leave: e alive to left');
  });

  it('does not report a suspicion that was refuted', async () => {
    const batches = batchesOf('a');
    const suspicions = vi.fn<() => void>();
    nodes.get('a')!.on('suspected', suspicions);
    world.pause('f');
    await world.run(500);
    world.resume('f');
    await world.run(5_000);
    expect(suspicions).toHaveBeenCalled();
    expect(batches).toEqual([]);
  });

  it('reports changed tags', async () => {
    const batches = batchesOf('a');
    nodes.get('b')!.setTags({ role: 'db' });
    await world.run(1_000);
    expect(batches.map(said)).toEqual(['update: b alive to alive']);
  });
});

/** Matches the text of an event, whatever the order of its members. */
function sorted(text: string): RegExp {
  const [cause, members] = text.split(': ');
  return new RegExp(
    `^${cause}: (?:(?:${members!.split(', ').join('|')})(?:, |$)){${members!.split(', ').length}}`,
  );
}

describe('a link between two members that is broken', () => {
  const warned = (name: string): string[] =>
    world.log(name).filter((line) => line.includes('one-way-link'));
  it.each([
    ['in one direction', (from: string, to: string) => !(from === 'a' && to === 'b')],
    ['in the other direction', (from: string, to: string) => !(from === 'b' && to === 'a')],
    [
      'in both directions',
      (from: string, to: string) => !((from === 'a' && to === 'b') || (from === 'b' && to === 'a')),
    ],
  ])('%s makes no member fail, and both ends warn', async (_, link) => {
    world.link = link;
    await world.run(30_000);
    for (const [name, node] of nodes)
      expect(
        node.members.map(({ state }) => state),
        name,
      ).toEqual(names.map(() => 'alive'));
    for (const name of names)
      expect(world.log(name).filter((line) => line.startsWith('failed'))).toEqual([]);
    expect(warned('a')).toHaveLength(1);
    expect(warned('b')).toHaveLength(1);
    expect(nodes.get('a')!.state).toBe('degraded');
    for (const name of ['c', 'd', 'e', 'f']) expect(warned(name)).toEqual([]);
    world.link = () => true;
    await world.run(5_000);
    expect(nodes.get('a')!.state).toBe('joined');
  });
});

describe('seeds', () => {
  const meanings = new Map<string, string[]>();
  /** The hosts and ports of each DNS service. */
  const services = new Map<string, string[]>();
  const known = <T>(found: T | undefined): T => {
    if (found === undefined) throw new Error('ENOTFOUND');
    return found;
  };
  const names: NameService = {
    addresses: async (host) => ({ records: known(meanings.get(host)), failure: null }),
    services: async (name) =>
      known(services.get(name)).map((host) => ({
        name: host.split(':')[0]!,
        port: Number(host.split(':')[1]),
      })),
  };
  const seedsOf = (given: readonly string[], remembered: readonly string[] = []): Seeds =>
    new Seeds(given, { read: () => remembered }, silentLogger, names);
  const others = { state: 'alive' };
  const nodeOf = (members: { state: string }): { joined: string[][]; node: LocalNode } => {
    const joined: string[][] = [];
    const node = {
      name: 'me',
      members: () => [
        { name: 'me', state: 'alive' },
        { name: 'n1', ...members },
      ],
      join: (addresses: string[]) => joined.push(addresses),
      events: { on: () => () => {} },
    } as unknown as LocalNode;
    return { joined, node };
  };
  beforeEach(() => {
    fakeAllTimers();
    meanings.clear();
    services.clear();
  });
  afterEach(() => vi.useRealTimers());

  it('are the addresses of host names, numeric addresses and remembered peers, without duplicates', async () => {
    meanings.set('db', ['10.0.0.1', '2001:db8::1']);
    expect(
      await seedsOf(
        ['db:7946', '10.0.0.9:7946', 'nowhere:1'],
        ['10.0.0.9:7946', '10.0.0.8:7946'],
      ).find(),
    ).toEqual(['10.0.0.1:7946', '[2001:db8::1]:7946', '10.0.0.9:7946', '10.0.0.8:7946']);
  });

  it.each([
    ['that is alone, every five seconds', 'failed', 5_000],
    ['that has other members, every minute', 'alive', 60_000],
  ])(
    'are looked up again by a node %s, which contacts new addresses and the remembered peers',
    async (_, state, everyMs) => {
      meanings.set('db', ['10.0.0.1']);
      const seeds = seedsOf(['db:1'], ['10.0.0.8:1']);
      await seeds.find();
      const { joined, node } = nodeOf({ state });
      seeds.follow(node);
      await vi.advanceTimersByTimeAsync(2 * everyMs);
      expect(joined).toEqual([]);
      meanings.set('db', ['10.0.0.2']);
      await vi.advanceTimersByTimeAsync(everyMs - 1);
      expect(joined).toEqual([]);
      await vi.advanceTimersByTimeAsync(1);
      expect(joined).toEqual([['10.0.0.2:1', '10.0.0.8:1']]);
    },
  );

  it('leave room for nodes found on the local network, however many former members are remembered', async () => {
    const remembered = Array.from({ length: REMEMBERED_MAX }, (_, i) => `10.0.1.${i}:7946`);
    const seeds = seedsOf(['10.0.0.1:7946'], remembered);
    await seeds.find();
    seeds.propose(['10.0.0.2:7946']);
    expect(seeds.addresses.slice(0, 2)).toEqual(['10.0.0.1:7946', '10.0.0.2:7946']);
    expect(seeds.addresses.length).toBe(SEEDS_MAX); // more would cause a warning
  });

  it('do not count as listed while a host of a service cannot be looked up', async () => {
    services.set('_app._udp.lan', ['known:1', 'late:1']);
    meanings.set('known', ['10.0.0.1']);
    const seeds = seedsOf(['_app._udp.lan']);
    expect(await seeds.list(undefined)).toMatchObject({
      listed: ['10.0.0.1:1'],
      failed: ['_app._udp.lan'],
    });
    meanings.set('late', ['10.0.0.2']);
    expect((await seeds.list(undefined)).failed).toEqual([]);
  });

  it('keep the missing half of an answer, and say why it is missing', async () => {
    const addresses = vi
      .fn()
      .mockResolvedValueOnce({ records: ['10.0.0.1', 'fd00::1'], failure: null })
      .mockResolvedValueOnce({ records: ['fd00::2'], failure: 'no A' })
      .mockResolvedValueOnce({ records: ['fd00::2'], failure: null });
    const seeds = new Seeds(['db:1'], null, silentLogger, { ...names, addresses });
    await seeds.find();
    expect(await seeds.list(undefined)).toMatchObject({
      listed: ['10.0.0.1:1', '[fd00::2]:1'],
      failed: ['db:1'],
      reason: 'no A',
    });
    expect(await seeds.list(undefined)).toMatchObject({ listed: ['[fd00::2]:1'], failed: [] });
  });

  it('with known addresses are returned after two seconds if the name service does not answer', async () => {
    const seeds = new Seeds(
      ['stuck:1', '10.0.0.9:7946'],
      { read: () => ['10.0.0.8:7946'] },
      silentLogger,
      {
        ...names,
        addresses: () => new Promise(() => {}),
      },
    );
    const found = vi.fn();
    void seeds.find().then(found);
    await vi.advanceTimersByTimeAsync(1_999);
    expect(found).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(found).toHaveBeenCalledWith(['10.0.0.9:7946', '10.0.0.8:7946']);
  });

  it('are found even if each answer of the name service takes longer than a start waits', async () => {
    const asked = vi.fn();
    const slow = async (host: string): ReturnType<NameService['addresses']> => {
      asked();
      await new Promise((answer) => setTimeout(answer, 12_000));
      return names.addresses(host, false);
    };
    meanings.set('db', ['10.0.0.1']);
    const seeds = new Seeds(['db:1'], null, silentLogger, { ...names, addresses: slow });
    const found = seeds.find();
    await vi.advanceTimersByTimeAsync(2_000);
    expect(await found).toEqual([]);
    const { joined, node } = nodeOf({ state: 'failed' });
    seeds.follow(node);
    await vi.advanceTimersByTimeAsync(9_000);
    expect(asked).toHaveBeenCalledTimes(1); // further ones would only block more threads
    await vi.advanceTimersByTimeAsync(9_000);
    expect(joined).toEqual([['10.0.0.1:1']]);
  });

  it('keep the last addresses of a name while the name service fails', async () => {
    meanings.set('db', ['10.0.0.1']);
    const seeds = seedsOf(['db:1']);
    await seeds.find();
    meanings.delete('db');
    expect(await seeds.find()).toEqual(['10.0.0.1:1']);
  });

  it('without an address are listed as unresolved, and logged once', async () => {
    const warn = vi.fn();
    const logger = { ...silentLogger, warn };
    const seeds = new Seeds(['db:1', '[fe80::1%eth0]:1'], null, logger, names);
    for (let i = 0; i < 3; i += 1) expect(await seeds.find()).toEqual(['[fe80::1]:1']);
    expect(seeds.unresolved).toEqual(['db:1']);
    expect(warn).toHaveBeenCalledTimes(1);
    meanings.set('db', ['10.0.0.2', '10.0.0.1']);
    // The addresses are sorted, because name services change their order.
    expect(await seeds.find()).toEqual(['10.0.0.1:1', '10.0.0.2:1', '[fe80::1]:1']);
    expect(seeds.unresolved).toEqual([]);
  });

  it('may be given as a DNS service, whose hosts count with their ports if they have an address', async () => {
    const seeds = seedsOf(['_bellwether._udp.example.org']);
    expect(await seeds.find()).toEqual([]);
    expect(seeds.unresolved).toEqual(['_bellwether._udp.example.org']);
    services.set('_bellwether._udp.example.org', ['a:1', 'b:2', 'gone:3']);
    meanings.set('a', ['10.0.0.1', '10.0.0.2']).set('b', ['10.0.0.3']);
    expect(await seeds.find()).toEqual(['10.0.0.1:1', '10.0.0.2:1', '10.0.0.3:2']);
    expect(seeds.unresolved).toEqual([]);
  });

  it('include a failed member that was forgotten, so that a long partition heals without a disk', async () => {
    const { joined, node } = nodeOf({ state: 'alive' });
    const listeners = new Map();
    node.events.on = (event, listener) => listeners.set(event, listener);
    new Seeds([], null, silentLogger).follow(node);
    listeners.get('forgotten')({ member: { state: 'left', address: '10.0.0.4:1' } });
    listeners.get('forgotten')({ member: { state: 'failed', address: '10.0.0.5:1' } });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(joined).toEqual([['10.0.0.5:1']]);
  });

  it('with numeric addresses need no timer if there are no remembered peers', () => {
    new Seeds(['10.0.0.1:1'], null, silentLogger).follow(nodeOf(others).node);
    expect(vi.getTimerCount()).toBe(0);
  });
});

describe('a node of version 0.1', () => {
  it('is ignored with a warning', async () => {
    const datagram = new Uint8Array(20);
    writeEnvelope(datagram, clusterTag('test'));
    datagram[1] = 0x11;
    world.socket('a').onDatagram(datagram, '10.0.0.99:7946');
    await world.run(1);
    expect(world.log('a')).toContain('warning other-version');
    expect(formatWarning('other-version', { from: 'b' })).toContain('peers of 0.13.0 or later');
  });
});

describe('another cluster', () => {
  it('whose seeds point to this one is ignored, with one warning a minute', async () => {
    const stranger = world.start('x', { cluster: 'other' }).node; // its seed is a's address
    await world.run(30_000);
    expect(stranger.members.map(({ name }) => name)).toEqual(['x']);
    expect(nodes.get('a')!.members.map(({ name }) => name)).toEqual(names);
    expect(world.log('a').filter((line) => line === 'warning foreign-cluster')).toHaveLength(1);
    await world.run(60_000);
    expect(world.log('a').filter((line) => line === 'warning foreign-cluster')).toHaveLength(2);
  });

  it('with the same name but other first voters causes one warning a minute, beside those about other clusters', () => {
    const told: string[] = [];
    let nowUs = 0;
    const events = new Events(
      silentLogger,
      { elapsedUs: () => nowUs },
      { setTimer: () => () => {} },
    );
    events.on('warning', ({ code, details }) =>
      told.push([code, ...Object.values(details)].join(' ')),
    );
    const stranger = { member: 'b', address: '10.0.0.8:7946', ours: 'a,b,c', theirs: 'x,y,z' };
    for (nowUs of [0, 2, 59_999_999]) {
      events.warn('foreign-cluster', { from: '10.0.0.9:7946' });
      events.warn('foreign-voters', stranger);
    }
    expect(told).toEqual([
      'foreign-cluster 10.0.0.9:7946',
      'foreign-voters b 10.0.0.8:7946 a,b,c x,y,z',
    ]);
    nowUs = 60_000_001;
    events.warn('foreign-voters', stranger);
    expect(told).toHaveLength(3);
  });
});
