import { describe, expect, it } from 'vitest';
import { machineId, machinesOf, machinesThatMayFail } from '../../src/common/machines.ts';

const detected = (text: string) => machineId(text, 'detected');
const named = (text: string) => machineId(text, 'named');
const grouped = (members: Parameters<typeof machinesOf>[0]) =>
  Object.fromEntries(machinesOf(members));

describe('the machines of members', () => {
  it('are the same for one id with two addresses, and for one address with two ids', () => {
    expect(
      grouped([
        { name: 'd', address: '10.0.0.2:1', machine: detected('other') },
        { name: 'c', address: '10.0.1.1:2', machine: detected('container') },
        { name: 'b', address: '10.0.1.1:1', machine: detected('host') },
        { name: 'a', address: '10.0.0.1:1', machine: detected('host') },
      ]),
    ).toEqual({ a: 'a', b: 'a', c: 'a', d: 'd' });
  });

  it('go by the address for nodes of 0.2', () => {
    expect(
      grouped([
        { name: 'new', address: '10.0.0.1:1', machine: detected('host') },
        { name: 'old', address: '10.0.0.1:2' },
        { name: 'x', address: '10.0.0.2:1' },
        { name: 'y', address: '10.0.0.3:1' },
      ]),
    ).toEqual({ new: 'new', old: 'new', x: 'x', y: 'y' });
  });

  it('are not joined by the former address of a member that has left', () => {
    expect(
      grouped([
        { name: 'a', address: '10.0.0.9:1', machine: detected('moved') },
        { name: 'a2', address: '10.0.0.1:2', machine: detected('moved'), state: 'left' },
        { name: 'b', address: '10.0.0.1:1', machine: detected('other') },
      ]),
    ).toEqual({ a: 'a', a2: 'a', b: 'b' });
  });

  it('go by the name alone where the user has given one', () => {
    expect(
      grouped([
        { name: 'a', address: '10.0.0.1:1', machine: named('left') },
        { name: 'b', address: '10.0.0.1:2', machine: named('right') },
        { name: 'c', address: '10.0.0.2:1', machine: named('right') },
      ]),
    ).toEqual({ a: 'a', b: 'b', c: 'b' });
  });

  it.each([
    ['a1 b1 c1', 2, 1],
    ['a1 a2 b1', 2, 0],
    ['a1 b1 c1 d1 e1', 3, 2],
    ['c1 a1 a2 b1 b2', 3, 1],
    ['a1', 1, 0],
    ['a1', 2, -1],
  ])('with the voters %s, of which %i are needed: %i may fail', (list, needed, count) => {
    const voters = list.split(' ');
    const machines = new Map(voters.map((name) => [name, name[0]!]));
    expect(machinesThatMayFail(voters, needed, machines)).toBe(count);
  });
});
