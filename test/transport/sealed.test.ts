import { randomBytes } from 'node:crypto';
import { fc, test } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import type { Address } from '../../src/common/address.ts';
import { MAGIC } from '../../src/transport/envelope.ts';
import { MemoryNetwork } from '../support/memory-transport.ts';
import { ReplayWindow, WINDOW } from '../../src/transport/sealing/replay-window.ts';
import { SEAL_BYTES } from '../../src/transport/sealing/seal.ts';
import {
  type SealedOptions,
  SealedTransport,
} from '../../src/transport/sealing/sealed-transport.ts';
import { clusterKey, readSecrets } from '../../src/transport/sealing/secret.ts';
import {
  FLOOD_PER_SECOND,
  STRANGERS_MAX,
  STRANGER_SHARE,
  Strangers,
  TURN_MS,
} from '../../src/transport/sealing/strangers.ts';
import type { Transport } from '../../src/transport/transport.ts';

const key = (byte: number, cluster = 'default') =>
  clusterKey(new Uint8Array(32).fill(byte), cluster);

/** A datagram like those of nodes: it begins with `b3`, and is not shorter than the envelope. */
const datagram = (text: string): Uint8Array => Uint8Array.of(MAGIC, ...Buffer.from(text.padEnd(8)));

/** A network that records every datagram, so that a test can deliver it again. */
class Lan {
  readonly #network = new MemoryNetwork();
  readonly sent: { readonly bytes: Uint8Array; readonly from: Address; readonly to: Address }[] =
    [];
  /** While this is true, datagrams are recorded but not delivered. */
  isCut = false;
  monotonicMs = 0;
  wallMs = 1_000_000;
  readonly #aliases = new Map<Address, Address>();

  /** Datagrams to `second` reach the node at `first`, which answers from `first`. */
  alias(second: Address, first: Address): void {
    this.#aliases.set(second, first);
  }

  async node(address: Address, options: Partial<SealedOptions> = {}) {
    const inner = this.#network.transport(address);
    const tapped: Transport = {
      open: (handlers) => inner.open(handlers),
      send: (bytes, to) => {
        this.sent.push({ bytes: bytes.slice(), from: address, to });
        if (!this.isCut) inner.send(bytes, this.#aliases.get(to) ?? to);
      },
      probe: (bytes, to) => inner.probe(bytes, to),
      close: () => inner.close(),
    };
    const transport = new SealedTransport(tapped, {
      keys: [key(1)],
      sealing: 'require',
      randomBytes,
      monotonicMs: () => this.monotonicMs,
      wallMs: () => this.wallMs,
      ...options,
    });
    const received: string[] = [];
    const unreadable: string[] = [];
    await transport.open({
      onDatagram: (bytes, from) =>
        received.push(`${from} ${Buffer.from(bytes.subarray(1)).toString().trim()}`),
      onSendFailure: () => {},
      onUnreadable: (reason) => unreadable.push(reason),
    });
    return {
      transport,
      received,
      unreadable,
      send: (text: string, to: Address) => transport.send(datagram(text), to),
    };
  }

  /** Delivers bytes as they are, from any address. */
  async inject(bytes: Uint8Array, to: Address, from: Address = '10.0.0.66:6'): Promise<void> {
    const attacker = this.#network.transport(from);
    await attacker.open({ onDatagram: () => {}, onSendFailure: () => {} });
    attacker.send(bytes, to);
    await this.settle();
    await attacker.close();
  }

  async settle(): Promise<void> {
    for (let i = 0; i < 20; i += 1) await Promise.resolve();
  }
}

const [A, B] = ['10.0.0.1:1', '10.0.0.2:1'] as [Address, Address];
/** A second address of the host of `B`. */
const SECOND = '10.0.0.22:1' as Address;

describe('sealed datagrams', () => {
  it('arrive after one more round trip at the first contact, and directly from then on', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('one', B);
    await lan.settle();
    // These are the datagram, the challenge, and the datagram again.
    expect(lan.sent.map(({ from }) => from)).toEqual([A, B, A]);
    a.send('two', B);
    b.send('three', A);
    await lan.settle();
    expect(b.received).toEqual([`${A} one`, `${A} two`]);
    expect(a.received).toEqual([`${B} three`]);
    expect(lan.sent.length).toBe(5);
    expect(lan.sent[0]!.bytes.length).toBe(datagram('one').length + SEAL_BYTES);
  });

  it('do not show their content', async () => {
    const lan = new Lan();
    const [a] = [await lan.node(A), await lan.node(B)];
    a.send('a secret of state', B);
    await lan.settle();
    expect(lan.sent.some(({ bytes }) => Buffer.from(bytes).includes('secret'))).toBe(false);
  });

  it('are refused if any bit was changed, and the original is still accepted', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('first', B);
    await lan.settle();
    lan.isCut = true;
    a.send('second', B);
    lan.isCut = false;
    const { bytes } = lan.sent.at(-1)!;
    for (let bit = 0; bit < bytes.length * 8; bit += 1) {
      const altered = bytes.slice();
      altered[bit >> 3]! ^= 1 << (bit & 7);
      await lan.inject(altered, B);
    }
    expect(b.received).toEqual([`${A} first`]);
    await lan.inject(bytes, B);
    expect(b.received.length).toBe(2);
  });

  it('can be prepared for another process to send, and are never sent by the process that prepared them', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('first', B);
    await lan.settle();
    const prepared = a.transport.prepare(datagram('farewell'), B);
    await lan.inject(prepared, B);
    expect(b.received).toEqual([`${A} first`, '10.0.0.66:6 farewell']);
    await b.transport.close();
    const restarted = await lan.node(B);
    a.send('second', B); // it is challenged, and sent again with others that were lost before
    await lan.settle();
    expect(restarted.received).toEqual([`${A} second`]);
  });

  it('are accepted only once, and neither by another node nor by the next instance', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    const c = await lan.node('10.0.0.3:1');
    for (let i = 0; i < 20; i += 1) {
      a.send(`a${i}`, B);
      b.send(`b${i}`, A);
      c.send(`c${i}`, B);
      await lan.settle();
    }
    const [fromA, fromB, fromC] = [a.received.length, b.received.length, c.received.length];
    const recorded = [...lan.sent];
    const replay = async (): Promise<void> => {
      for (const { bytes } of recorded)
        for (const to of [A, B, '10.0.0.3:1']) await lan.inject(bytes, to);
    };
    await replay();
    expect([a.received.length, b.received.length, c.received.length]).toEqual([
      fromA,
      fromB,
      fromC,
    ]);
    await b.transport.close();
    const next = await lan.node(B);
    await replay();
    expect(next.received).toEqual([]);
  });

  it('reach a receiver that has restarted, because the latest ones are sent again', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('one', B);
    await lan.settle();
    await b.transport.close();
    const next = await lan.node(B);
    a.send('two', B);
    await lan.settle();
    expect(next.received).toEqual([`${A} two`]);
  });

  it('reach a node at an address from which it does not answer', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    lan.alias(SECOND, B);
    a.send('one', SECOND);
    await lan.settle();
    a.send('two', SECOND);
    await lan.settle();
    expect(b.received).toEqual([`${A} one`, `${A} two`]);
    expect(b.transport.counters['challenges']).toBe(1);
    b.send('to itself', SECOND); // a list of seeds may have another address of the node itself
    await lan.settle();
    expect(b.received.at(-1)).toBe(`${B} to itself`);
  });

  it('need no second handshake if a busy node has answered the first one seconds late', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('old', B);
    lan.monotonicMs += 6_000;
    lan.wallMs += 6_000;
    await lan.settle();
    a.send('new', B);
    await lan.settle();
    expect(b.received).toEqual([`${A} new`]);
    expect(b.transport.counters['challenges']).toBe(1);
  });

  it('are not sent again if they are old', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    lan.isCut = true;
    a.send('old', B);
    const { bytes } = lan.sent.at(-1)!;
    lan.isCut = false;
    lan.monotonicMs += 300;
    lan.wallMs += 300;
    await lan.inject(bytes, B, '10.0.0.66:6'); // it arrives late, and so does the challenge
    a.send('new', B);
    await lan.settle();
    expect(b.received).toEqual([`${A} new`]);
  });

  it('need the same key and the same cluster', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A, { keys: [key(2)] }), await lan.node(B)];
    const c = await lan.node('10.0.0.3:1', { keys: [key(1, 'other')] });
    a.send('wrong key', B);
    c.send('wrong cluster', B);
    await lan.settle();
    expect(b.received).toEqual([]);
    expect(b.unreadable).toEqual(['unknown-key', 'unknown-key']);
    expect(b.transport.counters).toMatchObject({ 'dropped.unknown-key': 2 });
  });

  it('arrive throughout a change of keys in three steps', async () => {
    const lan = new Lan();
    const nodes = [await lan.node(A), await lan.node(B)];
    const [a, b] = nodes as [(typeof nodes)[0], (typeof nodes)[0]];
    let count = 0;
    const talk = async (): Promise<void> => {
      a.send(`${(count += 1)}`, B);
      b.send(`${count}`, A);
      await lan.settle();
      expect(b.received.length).toBe(count);
      expect(a.received.length).toBe(count);
    };
    await talk();
    const [old, next] = [key(1), key(2)];
    for (const keys of [[old, next], [next, old], [next]]) {
      for (const node of nodes) {
        node.transport.setKeys(keys);
        await talk();
      }
    }
  });

  it('can replace plain ones step by step without a loss', async () => {
    const lan = new Lan();
    let count = 0;
    for (const [first, second] of [
      ['accept', 'accept'],
      ['accept', 'send'],
      ['send', 'send'],
      ['send', 'require'],
      ['require', 'require'],
    ] as const) {
      const [a, b] = [
        await lan.node(A, { sealing: first }),
        await lan.node(B, { sealing: second }),
      ];
      a.send(`${(count += 1)}`, B);
      b.send(`${count}`, A);
      await lan.settle();
      expect(b.received, `${first} to ${second}`).toEqual([`${A} ${count}`]);
      expect(a.received, `${second} to ${first}`).toEqual([`${B} ${count}`]);
      await Promise.all([a.transport.close(), b.transport.close()]);
    }
  });

  it('use no number twice with one key, even if the host was restored from a copy and its clock was set', async () => {
    const lan = new Lan();
    // Two copies of a machine have the same session, because it was drawn before the copy was made.
    let draws = 0;
    const copied = (copy: number) => (count: number) =>
      draws++ < 2 ? new Uint8Array(count).fill(7) : new Uint8Array(count).fill(10 + copy);
    const a = await lan.node(A, { randomBytes: copied(1) });
    const b = await lan.node(B, { randomBytes: copied(2) });
    lan.wallMs += 5_000;
    for (let i = 0; i < 5; i += 1) {
      a.send(`a${i}`, '10.0.0.9:9');
      b.send(`b${i}`, '10.0.0.9:9');
    }
    const headers = lan.sent.map(
      ({ bytes }) =>
        Buffer.from(bytes.subarray(2, 18)).toString('hex') +
        Buffer.from(bytes.subarray(22, 28)).toString('hex'),
    );
    expect(new Set(headers).size).toBe(headers.length);
  });

  it('are not accepted again when a removed key is added again', async () => {
    const lan = new Lan();
    const [a, b] = [
      await lan.node(A, { keys: [key(1)] }),
      await lan.node(B, { keys: [key(1), key(2)] }),
    ];
    a.send('one', B);
    await lan.settle();
    const { bytes } = lan.sent.at(-1)!;
    b.transport.setKeys([key(2)]);
    b.transport.setKeys([key(2), key(1)]);
    await lan.inject(bytes, B);
    expect(b.received).toEqual([`${A} one`]);
  });

  it('are challenged only once each, even if copies arrive', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    await lan.node('10.0.0.3:1');
    a.send('one', B);
    a.send('for another', '10.0.0.3:1');
    await lan.settle();
    const { bytes } = lan.sent.findLast(({ to }) => to === '10.0.0.3:1')!;
    const before = b.transport.counters['challenges']!;
    for (let i = 0; i < 20; i += 1) await lan.inject(bytes, B);
    expect(b.transport.counters['challenges']).toBe(before + 1);
  });

  it('are not decrypted if they cannot be accepted', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('one', B);
    await lan.settle();
    const used = lan.sent.at(-1)!.bytes.slice();
    used[used.length - 1]! ^= 1;
    await lan.inject(used, B);
    expect(b.transport.counters).toMatchObject({ 'dropped.replay': 1 });
    expect(b.transport.counters['dropped.forged']).toBeUndefined();
    const forOthers = used.slice();
    forOthers[18]! ^= 1;
    forOthers[22]! ^= 1; // a number that has not been used
    lan.monotonicMs += 1_000;
    lan.wallMs += 1_000;
    for (let i = 1; i <= 9_000; i += 1) await lan.inject(forOthers, B, `10.0.0.66:${i}`);
    // The first 1,000 are decrypted, and one in eight of the others.
    expect(b.transport.counters['dropped.forged']).toBe(2_000);
  });

  it('reach a node that has restarted, even under a flood of copies', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('old', B);
    await lan.settle();
    const { bytes } = lan.sent.at(-1)!;
    await Promise.all([a.transport.close(), b.transport.close()]);
    const [nextA, nextB] = [await lan.node(A), await lan.node(B)];
    for (let i = 0; i < 1_100; i += 1) await lan.inject(bytes, B);
    for (let i = 0; i < 16; i += 1) {
      nextA.send('new', B);
      await lan.settle();
    }
    expect(nextB.received).toContain(`${A} new`);
  });

  it('are sent again unchanged, even if their buffer has been used for something else', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    const buffer = Buffer.from(datagram('one'));
    a.transport.send(buffer, B);
    buffer.fill(0);
    await lan.settle();
    expect(b.received).toEqual([`${A} one`]);
  });

  it('are sent again in a new session if the clock was set meanwhile', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.send('one', B);
    lan.wallMs += 5_000;
    await lan.settle();
    expect(b.received).toEqual([`${A} one`]);
    const sessions = lan.sent
      .filter(({ from }) => from === A)
      .map(({ bytes }) => Buffer.from(bytes.subarray(6, 18)).toString('hex'));
    expect(new Set(sessions).size).toBe(2);
  });

  it('arrive once each, even if the clocks are set again and again', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    for (let i = 1; i <= 20; i += 1) {
      if (i % 2 === 0) lan.wallMs += i % 4 === 0 ? 5_000 : -5_000;
      a.send(`${i}`, B);
      b.send(`${i}`, A);
      await lan.settle();
      expect([a.received.length, b.received.length]).toEqual([i, i]);
    }
  });

  it('are dropped without decryption if they are longer than any that a node sends', async () => {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B)];
    a.transport.send(new Uint8Array(60_000).fill(MAGIC), B);
    await lan.settle();
    expect(b.received).toEqual([]);
    expect(b.transport.counters).toEqual({ 'dropped.too-large': 1 });
  });

  it('of strangers never get an answer that is longer than they are', async () => {
    const lan = new Lan();
    const [a] = [await lan.node(A), await lan.node(B)];
    for (let length = 0; length < 12; length += 1) {
      const before = lan.sent.length;
      const other = await lan.node(`10.0.1.${length + 1}:1` as Address);
      other.transport.send(new Uint8Array(length), B);
      await lan.settle();
      const [question, answer] = lan.sent.slice(before);
      if (answer !== undefined)
        expect(answer.bytes.length).toBeLessThanOrEqual(question!.bytes.length);
    }
    expect(a.received).toEqual([]);
  });
});

describe('in a flood', () => {
  const C = '10.0.0.3:1';

  /** `a` has talked to `b`, which then gets forged datagrams from another address. */
  async function flooded(options: Partial<SealedOptions> = {}) {
    const lan = new Lan();
    const [a, b] = [await lan.node(A), await lan.node(B, options)];
    a.send('first', B);
    await lan.settle();
    const forged = lan.sent.at(-1)!.bytes.slice();
    forged[26]! ^= 1;
    const flood = async (count: number) => {
      for (let i = 0; i < count; i += 1) await lan.inject(forged, B);
    };
    await flood(FLOOD_PER_SECOND + 100);
    b.received.length = 0;
    return { lan, a, b, flood };
  }

  async function talk(lan: Lan, node: Awaited<ReturnType<Lan['node']>>) {
    for (let i = 0; i < 20; i += 1) {
      node.send(`${i}`, B);
      await lan.settle();
    }
  }

  it("only a stranger's share is decrypted, and the rest is counted", async () => {
    const { lan, b, flood } = await flooded();
    const before = b.transport.counters;
    lan.monotonicMs += TURN_MS;
    await flood(50);
    expect(b.transport.counters).toEqual({
      ...before,
      'dropped.forged': before['dropped.forged']! + STRANGER_SHARE,
      'dropped.flood': before['dropped.flood']! + 50 - STRANGER_SHARE,
    });
  });

  it('nothing is lost of a member, a new one or one that has restarted', async () => {
    const { lan, a, b } = await flooded();
    await talk(lan, a);
    await talk(lan, await lan.node(C));
    await a.transport.close();
    await talk(lan, await lan.node(A));
    expect(b.received.length).toBe(60);
  });

  it('a member that sends only in bursts learns the session', async () => {
    const { lan, b } = await flooded();
    const c = await lan.node(C);
    for (const text of ['first', 'second']) {
      for (let i = 0; i < 20; i += 1) c.send(text, B);
      await lan.settle();
      lan.monotonicMs += TURN_MS;
    }
    expect(b.received.filter((text) => text.endsWith('second'))).toHaveLength(20);
  });

  it('a member is heard at a new address', async () => {
    const { lan, a, b } = await flooded();
    for (let i = 0; i < 20; i += 1) await lan.inject(a.transport.prepare(datagram('x'), B), B, C);
    expect(b.received.length).toBe(20);
  });

  it('the keys can be changed', async () => {
    const { lan, a, b } = await flooded();
    for (const keys of [[key(1), key(2)], [key(2), key(1)], [key(2)]]) {
      for (const node of [a, b]) {
        node.transport.setKeys(keys);
        await talk(lan, a);
      }
    }
    expect(b.received.length).toBe(120);
  });

  it('a node with a wrong key or none is reported', async () => {
    const { lan, b } = await flooded();
    await talk(lan, await lan.node(C, { keys: [key(2)] }));
    await talk(lan, await lan.node('10.0.0.4:1', { sealing: 'accept' }));
    expect(new Set(b.unreadable)).toEqual(new Set(['unknown-key', 'plain']));
  });

  it('plain datagrams arrive where they are allowed', async () => {
    const { lan, b } = await flooded({ sealing: 'send' });
    await talk(lan, await lan.node(C, { sealing: 'accept' }));
    expect(b.received.length).toBe(20);
  });

  const admitted = (strangers: Strangers, count: number, nowMs: number, isForUs = false) =>
    Array.from({ length: count }).filter(() => strangers.admits(A, isForUs, nowMs)).length;

  it('strangers are rationed until a second has been calm', () => {
    const strangers = new Strangers();
    expect(admitted(strangers, 2_000, 0)).toBe(FLOOD_PER_SECOND + STRANGER_SHARE);
    expect(admitted(strangers, 10, 0, true)).toBe(STRANGER_SHARE);
    expect(admitted(strangers, 2_000, 1_000)).toBe(STRANGER_SHARE);
    expect(admitted(strangers, 500, 2_000)).toBe(STRANGER_SHARE);
    expect(admitted(strangers, 500, 3_000)).toBe(500);
  });

  it('from more addresses than are counted, a further one is not shut out', () => {
    const strangers = new Strangers();
    for (let i = 0; i < FLOOD_PER_SECOND + STRANGERS_MAX; i += 1)
      strangers.admits(`10.0.0.66:${i}`, false, 0);
    expect(admitted(strangers, 10, 0)).toBe(10);
  });
});

describe('the replay window', () => {
  it.each([2, 31, 32, 33, 100, WINDOW - 1, WINDOW])(
    'frees just what a step of %i skips',
    (step) => {
      const window = new ReplayWindow();
      const last = WINDOW + 7;
      for (let number = 0; number <= last; number += 1) window.take(number);
      window.take(last + step);
      const all = Array.from({ length: last + step + 1 }, (_, number) => number);
      expect(all.filter((number) => !window.isSpent(number))).toEqual(all.slice(last + 1, -1));
    },
  );

  test.prop([fc.array(fc.integer({ min: 0, max: 3 * WINDOW }), { maxLength: 300 })])(
    'accepts each number once, unless it is too old',
    (numbers) => {
      const window = new ReplayWindow();
      const taken = new Set<number>();
      let highest = -1;
      for (const number of numbers) {
        const isNew = !taken.has(number) && number > highest - WINDOW;
        expect(window.take(number)).toBe(isNew);
        if (isNew) taken.add(number);
        highest = Math.max(highest, number);
      }
    },
  );
});

describe('a key file', () => {
  const secret = randomBytes(32).toString('base64url');

  it('has one key per line, and comments', () => {
    const { secrets, problems } = readSecrets(`# made by keygen\n${secret} # the present one\n\n`);
    expect(problems).toEqual([]);
    expect(secrets.map((bytes) => Buffer.from(bytes).toString('base64url'))).toEqual([secret]);
  });

  it('is refused with a list of all problems, which shows no key', () => {
    const { problems } = readSecrets(`hunter2\n${secret}\n${secret}\n`);
    expect(problems).toEqual([
      'line 1 is not a key; `bellwether keygen` prints one',
      'line 3 repeats an earlier key',
    ]);
    expect(readSecrets('# nothing\n').problems).toEqual([
      'there is no key; `bellwether keygen` prints one',
    ]);
  });
});
