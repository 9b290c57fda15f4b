import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LOG_QUEUE_BYTES, LogQueue } from '../../cli/common/log-queue.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A queue before a pipe that takes `room` more bytes, and then fails with `code`. */
function pipe(room: number) {
  const state = { room, code: 'EAGAIN', text: '' };
  const write = (text: string) => queue.write(Buffer.from(text));
  const queue: LogQueue = new LogQueue(
    (bytes) => {
      if (state.room === 0) throw Object.assign(new Error(state.code), { code: state.code });
      const taken = bytes.subarray(0, Math.min(state.room, bytes.length));
      state.room -= taken.length;
      state.text += Buffer.from(taken).toString();
      return taken.length;
    },
    (lines) => void write(`dropped ${lines}\n`),
  );
  return { state, write };
}

describe('the log of a node', () => {
  it('is written at once while there is room, and in order after a stall', () => {
    const { state, write } = pipe(6);
    for (const line of ['one\n', 'two\n', 'three\n']) expect(write(line)).toBe(null);
    expect(state.text).toBe('one\ntw');
    state.room = Infinity;
    vi.advanceTimersByTime(100);
    expect(state.text).toBe('one\ntwo\nthree\n');
  });

  it('drops whole lines beyond its bound, and says how many at the gap', () => {
    const { state, write } = pipe(0);
    const line = `${'x'.repeat(999)}\n`;
    const kept = Math.floor(LOG_QUEUE_BYTES / line.length);
    for (let i = 0; i < kept + 7; i += 1) write(line);
    write('would fit\n');
    state.room = Infinity;
    write('after\n');
    expect(state.text).toBe(`${line.repeat(kept)}dropped 8\nafter\n`);
  });

  it('reports a reader that has gone during a stall', () => {
    const { state, write } = pipe(0);
    write('one\n');
    state.code = 'EPIPE';
    vi.advanceTimersByTime(100);
    expect(write('two\n')?.code).toBe('EPIPE');
    expect(vi.getTimerCount()).toBe(0);
  });
});
