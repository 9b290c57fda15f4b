import { expect, it, onTestFinished, vi } from 'vitest';
import { createNode } from '../../../src/index.ts';

it('a real node says once that fake timers do not run its schedules', async () => {
  const node = await createNode({ name: 'a', voters: ['a'], bind: '127.0.0.1:0' });
  onTestFinished(() => node.close());
  const warned = [];
  node.on('warning', ({ code, details }) => code === 'fake-timers' && warned.push(details));
  const schedule = (name) => void node.schedule(name, '0 3 * * *', () => {});
  schedule('real');
  vi.useFakeTimers();
  schedule('first');
  schedule('second');
  vi.useRealTimers();
  await node.close();
  expect(warned).toEqual([{ election: 'first' }]);
});
