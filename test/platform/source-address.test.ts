import { expect, it } from 'vitest';
import { sourceOnNetworkOf } from '../../src/platform/network/source-address.ts';

it('without a routing table, the source is the address on the network of the target', () => {
  const info = (cidr: string) => ({
    address: cidr.split('/')[0],
    family: cidr.includes(':') ? 'IPv6' : 'IPv4',
    cidr,
  });
  const interfaces = {
    docker0: [info('172.17.0.1/16')],
    eth0: [info('fd00::5/64'), info('10.0.0.5/24')],
  };
  expect(sourceOnNetworkOf('10.0.0.9:7946', interfaces)).toBe('10.0.0.5:1');
  expect(sourceOnNetworkOf('[fd00::9]:7946', interfaces)).toBe('[fd00::5]:1');
  expect(sourceOnNetworkOf('10.0.1.9:7946', interfaces)).toBe(null);
});
