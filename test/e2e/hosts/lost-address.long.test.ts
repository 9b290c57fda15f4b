import { afterEach, beforeEach, expect, it } from 'vitest';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { endAll } from '../../support/processes.ts';

const PROCESS = new URL('../fixtures/box-process.mjs', import.meta.url).pathname;

let lan;
beforeEach((context) => {
  needsHosts(context);
  lan = new Lan();
});
afterEach(async () => {
  await endAll();
  lan?.remove();
});

it.each([
  ['and every route', 'true'],
  ['and sends without an error', 'ip route add default dev eth0'],
  ['for another one', 'ip address add 10.77.0.9/24 dev eth0'],
])('the processes of a box keep their jobs when it loses its address %s', async (_, then) => {
  const box = lan.host('box', 1);
  const first = box.runNode(PROCESS, 'first');
  await first.line('works');
  const second = box.runNode(PROCESS, 'second');
  await second.line('works', { second: 2 });
  box.run(`ip address flush dev eth0; ${then}`);
  await second.line('works', { second: 12 });
  const third = box.runNode(PROCESS, 'third');
  await third.line('works');
  box.run('ip address flush dev eth0; ip address add 10.77.0.1/24 dev eth0');
  await third.line('works', { second: 6 });
  for (const { lines } of [first, second, third])
    expect(lines.filter(({ event }) => event !== 'works')).toEqual([]);
});
