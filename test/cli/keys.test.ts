import { expect, it } from 'vitest';
import { linesOnDownMembers } from '../../cli/client/keys.ts';
import type { MemberLine } from '../../src/admin/commands/control.ts';
import type { MemberState, Tags } from '../../src/common/member.ts';
import { replicaName } from '../../src/common/replicas.ts';

const linesOf = (
  states: Record<string, MemberState>,
  tags: Tags = { '~keys': '1c52' },
): readonly string[] =>
  linesOnDownMembers(
    Object.entries(states).map(([name, state]) => ({ name, state, tags }) as MemberLine),
  );

it('names members that have crashed or were shut down', () => {
  expect(linesOf({ a: 'alive', b: 'suspect', c: 'failed', d: 'left' })[0]).toBe(
    'down: c (failed), d (left)',
  );
});

it('names no visitor, and no former process of a node that runs', () => {
  const replicas = {
    [replicaName('r', 1_000, 1)]: 'left',
    [replicaName('r', 9_000, 2)]: 'alive',
  } as const;
  expect(linesOf({ a: 'alive', 'a~7956': 'left', '~status:1': 'left', ...replicas })).toEqual([]);
});

it('names nobody in a cluster without keys', () => {
  expect(linesOf({ a: 'alive', b: 'failed' }, {})).toEqual([]);
});
