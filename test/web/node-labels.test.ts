import { expect, it } from 'vitest';
import { shortLabels, tellingParts } from '../../web/timeline/node-labels.ts';

it.each([
  ['n1 n2', 'n1 n2'],
  ['db-fra1-01.example.net db-ams3-02.example.net witness', 'fra1-01 ams3-02 witness'],
  ['long-host-name long-host-name-2', 'name name-2'],
  ['one.long.example.net n2', 'one.long.… n2'],
  ['a.example.net b.example.net a', 'a.example… b.example… a'],
])('keeps what tells %s apart', (names, parts) => {
  expect([...tellingParts(names.split(' '), 10).values()].join(' ')).toBe(parts);
});

it('gives up the group only where the names would be alike', () => {
  const nodes = ['01', '02'].map((n, i) => ({ name: `app-${n}.example.net`, group: `rack-${i}` }));
  const labelsIn = (room) => [...shortLabels(nodes, room).values()];
  expect(labelsIn(40)).toEqual(['app-01.example.net · rack-0', 'app-02.example.net · rack-1']);
  expect(labelsIn(15)).toEqual(['01 · rack-0', '02 · rack-1']);
  expect(labelsIn(5)).toEqual(['…01.…', '…02.…']);
});
