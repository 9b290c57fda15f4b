import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { BACKLOG_BYTES_MAX, streamLines } from '../../src/admin/line-stream.ts';

const text = 'é'.repeat(500);
const linesOf = (count) => Array.from({ length: count }, (_, i) => ({ i, text }));

function open(first = []) {
  const stream = { connection: new PassThrough({ highWaterMark: 4_096 }), write: null };
  const follow = (write) => ((stream.write = write), () => (stream.write = null));
  streamLines({ first: () => first, follow }, stream.connection);
  return stream;
}

it('gives a late reader every line in order, even after more first lines than the limit', async () => {
  const lines = linesOf(2_900);
  const { connection, write } = open(lines.slice(0, 2_000));
  for (const line of lines.slice(2_000)) write(line);
  const wanted = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  let got = '';
  for await (const part of connection.setEncoding('utf8'))
    if ((got += part).length >= wanted.length) break;
  expect(got === wanted).toBe(true);
});

it('disconnects a stalled reader at the limit in bytes, and stops listening at once', () => {
  const stream = open();
  let count = 0;
  for (; stream.write !== null && count < 5_000; count += 1) stream.write({ text });
  expect(stream.connection.destroyed).toBe(true);
  expect((count * 1_012) / BACKLOG_BYTES_MAX).toBeCloseTo(1, 1);
});

it('stops listening when the reader hangs up', async () => {
  const stream = open();
  await once(stream.connection.destroy(), 'close');
  expect(stream.write).toBeNull();
});
