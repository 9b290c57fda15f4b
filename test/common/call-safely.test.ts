import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { messageOf } from '../../src/common/call-safely.ts';

it('reads the message of an error from another context', () => {
  expect(messageOf(runInNewContext('new RangeError("too far")'))).toBe('too far');
});

it('reads the message of an error that only inherits, as one from a worker thread does', () => {
  const error = Object.assign(Object.create(RangeError.prototype), { message: 'too far' });
  expect(messageOf(error)).toBe('too far');
});
