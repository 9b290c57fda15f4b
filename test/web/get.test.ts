import { afterEach, expect, it, vi } from 'vitest';
import { get } from '../../web/live/get.ts';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it.each([
  [2_900, ['é']],
  [3_100, undefined],
])('an answer with %i ms between its bytes gives %j', async (gapMs, result) => {
  vi.useFakeTimers();
  const bytes = [...Buffer.from('["é"]')];
  vi.stubGlobal('fetch', async (_: string, { signal }: RequestInit) => ({
    ok: true,
    body: new ReadableStream({
      start: (stream) => signal.addEventListener('abort', () => stream.error(signal.reason)),
      async pull(stream) {
        // The first byte of a character decodes to nothing, and is a sign of life all the same.
        await new Promise((next) => setTimeout(next, gapMs));
        if (bytes.length === 0) stream.close();
        else stream.enqueue(Uint8Array.of(bytes.shift()));
      },
    }),
  }));
  const answer = get('status', 3_000);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(await answer).toEqual(result);
});
