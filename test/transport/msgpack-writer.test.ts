import fc from 'fast-check';
import { Packr, addExtension } from 'msgpackr';
import { describe, expect, it } from 'vitest';
import { datagramOf } from '../../src/transport/message-transport.ts';
import { isPlain } from '../../src/transport/msgpack-guard.ts';
import { writePlain } from '../../src/transport/msgpack-writer.ts';
import { anyMessage } from '../membership/arbitraries.ts';

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const packr = new Packr({ useRecords: false });

const around = (bits: number[]) => bits.flatMap((n) => [2 ** n - 1, 2 ** n, 2 ** n + 1]);
const EDGES = around([0, 4, 5, 6, 7, 8, 15, 16, 31, 32, 48]);
const anyUnit = fc.integer({ min: 0, max: 0xffff }).map((unit) => String.fromCharCode(unit));
const { plain } = fc.letrec((tie) => ({
  plain: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, false),
    fc.integer(),
    fc.double({ noNaN: true }),
    fc.string({ unit: 'binary', maxLength: 300, size: 'max' }),
    fc.string({ unit: anyUnit, maxLength: 100, size: 'max' }), // with lone surrogates
    fc.string({ maxLength: 300, size: 'max' }),
    fc.uint8Array({ maxLength: 600, size: 'max' }),
    fc.array(tie('plain'), { maxLength: 20, size: 'max' }),
  ),
}));

describe('the writer of datagrams', () => {
  it('writes what msgpackr writes at the edge of each form', () => {
    const lengths = EDGES.filter((length) => length < 70_000);
    const values = [
      ...EDGES.flatMap((edge) => [edge, -edge]),
      ...lengths.flatMap((length) => [
        'a'.repeat(length),
        'é'.repeat(length >> 1),
        new Uint8Array(length).fill(7),
        Array.from({ length }, () => 1),
      ]),
    ];
    for (const value of values) expect(hex(writePlain(value))).toBe(hex(packr.pack(value)));
  });

  it('writes what msgpackr writes for any plain values, and leaves earlier datagrams alone', () => {
    fc.assert(
      fc.property(fc.array(plain, { maxLength: 8 }), fc.nat(9), (values, reserved) => {
        const written = values.map((value) => writePlain(value, reserved));
        expect(written.map((bytes) => hex(bytes.subarray(reserved)))).toEqual(
          values.map((value) => hex(packr.pack(value))),
        );
      }),
      { seed: 1, numRuns: 200 },
    );
  });

  it('makes any other value a datagram that nobody accepts', () => {
    for (const value of [undefined, {}, new Date(0)])
      expect(isPlain(writePlain([value]))).toBe(false);
  });

  // Last, because an extension cannot be removed.
  it("is not changed by the application's extensions of msgpackr", () => {
    const messages = fc.sample(anyMessage, { seed: 1, numRuns: 20 });
    const datagrams = () => messages.map((message) => hex(datagramOf(message, 1)));
    const before = datagrams();
    addExtension({
      Class: Uint8Array,
      type: 20,
      pack: (bytes) => Buffer.from(bytes),
      unpack: (bytes) => new Uint8Array(bytes),
    });
    expect(datagrams()).toEqual(before);
  });
});
