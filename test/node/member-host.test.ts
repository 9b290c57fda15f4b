import { expect, it } from 'vitest';
import { localOf } from '../support/local-node.ts';
import { threeVoters } from '../support/machines.ts';

it('a member has its host ready for a URL, also after its address has changed', async () => {
  const { world, a, b } = await threeVoters();
  expect(b.members.find(({ name }) => name === 'a')!.host).toBe('10.0.0.1');
  localOf(a).advertise('[fd00::5]:7946');
  await world.run(0);
  expect(a.self.host).toBe('[fd00::5]');
});
