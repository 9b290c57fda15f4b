import { afterEach, expect, it, vi } from 'vitest';
import { drawBoot } from '../../src/platform/process/boot.ts';

const UUID = '7cac8bcd-5f0e-4c6b-9d54-0d8f6c1f3b1e';
afterEach(() => void vi.doUnmock('hyperid'));

it('the boot is the beginning of a UUID that hyperid makes', async () => {
  vi.doMock('hyperid', () => ({ default: () => ({ uuid: UUID }) }));
  expect(await drawBoot()).toBe(0x7cac8bcd);
});

it('the boot is a random number if hyperid cannot be loaded, as in a bundle', async () => {
  vi.doMock('hyperid', () => {
    throw new Error('Dynamic require of "buffer" is not supported');
  });
  const [one, other] = [await drawBoot(), await drawBoot()];
  for (const boot of [one, other]) expect(boot >>> 0).toBe(boot);
  expect(one).not.toBe(other);
});
