import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { RELEASES as LISTED } from '../../scripts/releases/list.mjs';
import { silentLogger } from '../../src/common/logger.ts';
import { electionTables } from '../../src/election/messages.ts';
import { exchangeTables } from '../../src/exchange/messages.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import { clusterTag } from '../../src/transport/envelope.ts';
import { DatagramMessageTransport, datagramOf } from '../../src/transport/message-transport.ts';
import { open, readHeader, sessionKey } from '../../src/transport/sealing/seal.ts';
import { clusterKey } from '../../src/transport/sealing/secret.ts';
import { visibleFilesIn } from '../support/source.ts';

/** `npm run record-release` writes these folders. */
const RELEASES = new URL('releases/', import.meta.url);
/** The names of fields are not on the wire, and releases had others for these. */
const RENAMED = {
  troubles: 'faults',
  abilities: 'capabilities',
  isDoubtful: 'mayBeLost',
  doubtUpTo: 'mayBeLostUpTo',
};
const recordOf = (version: string) =>
  JSON.parse(
    readFileSync(new URL(`${version}/datagrams.json`, RELEASES), 'utf8').replace(
      /"(\w+)":/g,
      (_, field) => `"${RENAMED[field] ?? field}":`,
    ),
  );

const bytesOf = (hex: string) => new Uint8Array(Buffer.from(hex, 'hex'));
const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');

function withHex(this, key: string, value: unknown) {
  return this[key] instanceof Uint8Array ? hexOf(this[key]) : value;
}

/** What a node of this cluster makes of a datagram. */
async function receive(cluster: string, datagram: Uint8Array) {
  const result = {};
  let socket;
  const transport = { open: (handlers) => void (socket = handlers) };
  await new DatagramMessageTransport(transport, cluster, silentLogger).open({
    onMessage: (message) => void Object.assign(result, { message }),
    onUnreadable: (unreadable) => void Object.assign(result, { unreadable }),
  });
  socket.onDatagram(datagram, '10.0.0.1:7946');
  return result;
}

it('each datagram of release 0.1 is recognised as one of another version', async () => {
  const { cluster, plain } = recordOf('0.1');
  expect(plain.length).toBeGreaterThan(10);
  for (const { hex } of plain)
    expect(await receive(cluster, bytesOf(hex))).toEqual({ unreadable: 'version' });
});

it('the newest recording has every type of message', () => {
  const { plain } = recordOf(LISTED.at(-1).version);
  const types = [
    ...Object.values(Kind),
    ...Object.keys(electionTables.messages),
    // The other tables describe parts of messages.
    ...Object.keys(exchangeTables).filter((name) => /^[a-z]/.test(name)),
  ];
  expect(new Set(plain.map(({ message }) => message.type ?? message.kind))).toEqual(new Set(types));
});

describe.each(visibleFilesIn(RELEASES).filter((version) => version !== '0.1'))(
  'a datagram of release %s',
  (version) => {
    const { cluster, plain, sealed } = recordOf(version);

    it('means here what it meant there', async () => {
      expect(plain.length).toBeGreaterThan(30);
      for (const { hex, message } of plain) {
        const read = await receive(cluster, bytesOf(hex));
        expect(JSON.parse(JSON.stringify(read, withHex))).toMatchObject({ message });
      }
    });

    it('is written again byte for byte, so that release can read what it knows', async () => {
      for (const { hex } of plain) {
        const { message } = await receive(cluster, bytesOf(hex));
        expect(hexOf(datagramOf(message, clusterTag(cluster)))).toBe(hex);
      }
    });

    it('opens with the same key if it is sealed', async () => {
      const datagram = bytesOf(sealed.hex);
      const header = readHeader(datagram);
      const key = sessionKey(clusterKey(bytesOf(sealed.key), cluster), header.session);
      expect(key.check).toBe(header.check);
      const { message } = await receive(cluster, open(datagram, header, key));
      expect(message.from).toBe('n5');
    });
  },
);
