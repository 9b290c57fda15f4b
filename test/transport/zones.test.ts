import { expect, it } from 'vitest';
import { sourceAddress } from '../../src/platform/network/source-address.ts';
import { Zones } from '../../src/transport/zones.ts';

it('datagrams to a link-local address use the configured interface, and those to other addresses none', () => {
  const zones = new Zones('eth0');
  zones.record('[fe80::1]:7946', 'fe80::1%eth1');
  expect(zones.suffix('[fe80::1]:7946')).toBe('%eth0');
  for (const address of ['10.0.0.1:7946', '[2001:db8::1]:7946'])
    expect(zones.suffix(address)).toBe('');
});

it('without a configured interface, datagrams use the one where the address was heard, or else the latest one', () => {
  const zones = new Zones(null);
  expect(zones.suffix('[fe80::1]:7946')).toBe('');
  zones.record('[fe80::1]:7946', 'fe80::1%eth0');
  zones.record('[fe80::2]:7946', 'fe80::2%eth1');
  zones.record('10.0.0.1:7946', '10.0.0.1');
  expect(['1', '2', '3'].map((last) => zones.suffix(`[fe80::${last}]:7946`))).toEqual([
    '%eth0',
    '%eth1',
    '%eth1',
  ]);
});

it('the routing table of the system shows from which address a packet would be sent', async () => {
  expect(await sourceAddress('127.0.0.1:9', new Zones(null))).toMatch(/^127\.0\.0\.1:/);
  expect(await sourceAddress('[fe80::1]:9', new Zones('nowhere0'))).toBe(null);
});
