import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { sharedAnswers } from '../../src/admin/views/shared-answers.ts';
import { realTime } from '../../src/platform/real-time.ts';

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
  vi.spyOn(realTime, 'setTimeout').mockImplementation(setTimeout);
  vi.spyOn(realTime, 'monotonicMs').mockImplementation(Date.now);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** A view whose answer takes `takesMs`, and is the time at which it began. */
function viewOf(takesMs: number) {
  const [share, node] = [sharedAnswers<number>('others'), {}];
  const begun: number[] = [];
  const answer = () => {
    const beganMs = Date.now();
    begun.push(beganMs);
    return new Promise<number>((done) => setTimeout(done, takesMs, beganMs));
  };
  /** @returns For each request, how long after it its answer began. */
  const askEvery = async (apartMs: number, times: number) => {
    const waits = [];
    for (let i = 0; i < times; i += 1) {
      const askedMs = Date.now();
      waits.push(share(node, 'same', answer).then((beganMs) => beganMs - askedMs));
      await vi.advanceTimersByTimeAsync(apartMs);
    }
    await vi.runAllTimersAsync();
    return Promise.all(waits);
  };
  return { begun, askEvery };
}

it('lets no request wait for a slow answer, or share one that has begun', async () => {
  const { begun, askEvery } = viewOf(16_000);
  expect(await askEvery(300, 8)).toEqual([0, 700, 400, 100, 800, 500, 200, 900]);
  expect(begun).toEqual([0, 1_000, 2_000, 3_000]);
});

it('rests between quick answers', async () => {
  const { begun, askEvery } = viewOf(10);
  await askEvery(7, 20);
  expect(begun).toEqual([0, 50, 100, 150]);
});

it('has a limited number of answers under way', async () => {
  const { begun, askEvery } = viewOf(60_000);
  await askEvery(500, 100);
  expect(begun.slice(15)).toEqual([15_000, 60_000]);
});

it('goes on after an answer has failed', async () => {
  const [share, node] = [sharedAnswers<string>('others'), {}];
  await expect(share(node, 'same', () => Promise.reject(new Error('no')))).rejects.toThrow('no');
  const next = share(node, 'same', () => Promise.resolve('yes'));
  await vi.runAllTimersAsync();
  expect(await next).toBe('yes');
});
