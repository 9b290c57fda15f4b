import { expect, it } from 'vitest';
import { Courier } from '../../../cli/exec/failures/courier.ts';

const send = (courier: Courier, command: string[], input = Buffer.alloc(0)) =>
  new Promise((onEnd) => courier.send({ command, input, onEnd }));

it.each([
  ['exit 0', null],
  ['wc -c < /dev/stdin > /dev/stderr; exit 1', 'ended with exit code 1: 1000000'],
  ['echo one >&2; echo relay refused >&2; exit 75', 'ended with exit code 75: relay refused'],
])('reports how `%s` ends', async (script, failure) => {
  expect(await send(new Courier(), ['sh', '-c', script], Buffer.alloc(1_000_000))).toBe(failure);
});

it('reports a program that is missing', async () => {
  expect(await send(new Courier(), ['/nowhere/sendmail'])).toMatch(
    /^could not be started: .*ENOENT/,
  );
});

it('kills a program that hangs, and goes on with those behind it', async () => {
  const courier = new Courier(100);
  const all = Array.from({ length: 9 }, () => send(courier, ['sh', '-c', 'sleep 600; true']));
  expect(new Set(await Promise.all(all))).toEqual(new Set(['was killed after 100 ms']));
});

it('bounds what waits, and accounts for each errand at the end', async () => {
  const courier = new Courier();
  const all = Array.from({ length: 11 }, () => send(courier, ['sleep', '600'], Buffer.alloc(8e6)));
  await courier.close(AbortSignal.abort());
  const failures = await Promise.all(all);
  expect(failures.pop()).toBe('was not started, because too many earlier ones still wait');
  expect(failures).toEqual(
    Array(10).fill(expect.stringMatching(/this process (ended|is ending)$/)),
  );
});
