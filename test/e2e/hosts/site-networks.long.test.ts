import { afterEach, beforeEach, expect, it } from 'vitest';
import { type Host, Lan, needsHosts } from '../../support/hosts.ts';
import { MAIN, endAll } from '../../support/processes.ts';

let lan: Lan;
beforeEach((context) => {
  needsHosts(context);
  lan = new Lan();
});
afterEach(async () => {
  await endAll();
  lan?.remove();
});

const addIPv6 = (host: Host, last: number) =>
  host.run(`ip address add fd77::${last}/64 dev eth0 nodad`);
/** 1F0A is port 7946. */
const listensOnIPv6 = (host: Host) => host.run('cat /proc/net/udp6').includes(':1F0A ');

it('nodes and commands use a name with only IPv6 addresses, also if it comes late', async () => {
  const [a, b] = [lan.host('a', null), lan.host('b', 2)];
  b.writeHostsFile([]);
  const first = a.agent('--voters', 'a,b');
  const second = b.agent('--voters', 'a,b', '--join', 'app.internal');
  await Promise.all([first.line('started'), second.line('started')]);
  addIPv6(a, 1);
  addIPv6(b, 2);
  b.writeHostsFile(['fd77::1 app.internal']);
  await Promise.any([first.line('elected'), second.line('elected')]);
  const status = b.run(`${process.execPath} ${MAIN} status --json --join app.internal`);
  expect(status).toContain('[fd77::1]:7946');
});

it('a node does not listen on IPv6 if IPv4 will do, or if bind rules it out', async () => {
  const [a, b] = [lan.host('a', 1), lan.host('b', 2)];
  addIPv6(a, 1);
  addIPv6(b, 2);
  a.writeHostsFile(['fd77::2 app.internal', '10.77.0.2 app.internal']);
  await a.agent('--no-election', '--join', 'app.internal').line('started');
  await b.agent('--no-election', '--bind', '0.0.0.0', '--join', '[fd77::1]').line('started');
  expect([a, b].map(listensOnIPv6)).toEqual([false, false]);
});

it.each([
  ['gateway:8000', '10.77.0.9:8000'],
  ['gateway', '10.77.0.1:7946'],
  ['six', '[fd77::1]:7946'],
  ['debian:7946', '10.77.0.1:7946'],
  ['eth0:7946', '10.77.0.1:7946'],
])('--advertise %s tells others %s', async (name, address) => {
  const a = lan.host('a', 1);
  addIPv6(a, 1);
  a.writeHostsFile(['10.77.0.9 gateway eth0', 'fd77::1 six', '127.0.1.1 debian']);
  const started = await a.agent('--no-election', '--advertise', name).line('started');
  expect(started['bind']).toBe(address);
});
