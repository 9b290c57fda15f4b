import { expect, it } from 'vitest';
import { silentLogger } from '../../src/common/logger.ts';
import { Seeds } from '../../src/platform/network/seeds.ts';

it.each([
  ['0.0.0.0:7946', ['127.0.0.1', '::1'], ['127.0.0.1:7946']],
  ['127.0.0.1:7946', ['127.0.0.1', '::1'], ['127.0.0.1:7946']],
  ['0.0.0.0:7946', ['127.0.0.1', '2001:db8::7'], ['127.0.0.1:7946', '[2001:db8::7]:7946']],
  ['0.0.0.0:7946', ['::1'], ['[::1]:7946']],
  ['0.0.0.0:7000', ['127.0.0.1', '::1'], ['127.0.0.1:7946', '[::1]:7946']],
  ['127.0.0.2:7946', ['127.0.0.1', '::1'], ['127.0.0.1:7946', '[::1]:7946']],
  ['[::]:7946', ['127.0.0.1', '::1'], ['127.0.0.1:7946', '[::1]:7946']],
])('a node at %s whose seed has the addresses %j asks %j', async (bind, records, asked) => {
  const names = { addresses: async () => ({ records, failure: null }), services: async () => [] };
  const seeds = new Seeds(['laptop.local'], null, silentLogger, names);
  seeds.bind = bind;
  expect(await seeds.find()).toEqual(asked);
});
