import { expect, it } from 'vitest';
import { isShortText, shortError, shortText } from '../../../src/common/text/short-text.ts';

it.each([
  ['\n  first\r\nsecond', 'first'],
  ['\x1b[31mred\x1b[0m\ttext\x07\u202e', 'red text'],
  ['no postgres://billing:hunter2@db/x', 'no postgres://billing:***@db/x'],
  ['redis://:p@ss/w:rd@cache:6379 is down', 'redis://:***@cache:6379 is down'],
  ['https://h/?user=a&Password=hunter2&x=1', 'https://h/?user=a&Password=***&x=1'],
  ['http://db:5432/x <b>refused</b>', 'http://db:5432/x <b>refused</b>'],
  [`${'x'.repeat(185)} a://u:hunter2hunter2@h`, `${'x'.repeat(185)} a://u:***@h`],
  ['😀'.repeat(101), `${'😀'.repeat(99)}…`],
])('shortens text %#', (text, short) => {
  expect(shortText(text)).toBe(short);
  expect(isShortText(short)).toBe(true);
});

it('has words for whatever is thrown', () => {
  expect(shortError(new Error('x'.repeat(5_000_000)))).toHaveLength(200);
  expect(shortError(new AggregateError([new Error('connect ECONNREFUSED')]))).toMatch(/REFUSED/);
  expect(shortError({ message: 'fetch failed', cause: { code: 'EPIPE' } })).toBe(
    'fetch failed (EPIPE)',
  );
  expect(shortError(`a://u:${'p'.repeat(5_000)}@h`)).toBe('a://u:***@');
  expect(shortError(new Error())).toBe('an error without a message');
  expect(shortError({ status: 500, error: 'busy', token: 'x' })).toBe('status: 500, error: busy');
  expect(shortError({ error: { token: 'x' } })).toBe('an object without a message');
  expect(shortError(Object.create(null))).toMatch(/cannot be shown/);
});
