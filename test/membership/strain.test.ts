import { expect, it } from 'vitest';
import { Strain } from '../../src/membership/health/strain.ts';

it('overload makes a node most patient with suspects in its first minute (member.G3)', () => {
  const context = { config: { probePeriodUs: 500_000 }, nowUs: 7e9, mayStorm: true };
  const strain = new Strain(context);
  expect(strain.patience).toBe(1);
  strain.add(3);
  expect(strain.patience).toBe(16);
  context.nowUs += 60e6;
  strain.add(3);
  expect(strain.patience).toBe(3);
});
