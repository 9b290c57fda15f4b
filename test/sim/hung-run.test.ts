import { expect, it } from 'vitest';
import { planOf } from '../../sim/index.ts';
import { Violations } from '../../sim/invariants/invariants.ts';
import { JobChecks } from '../../sim/jobs/checks.ts';
import { workloadOf } from '../../sim/jobs/workload.ts';
import type { World } from '../../sim/world/world.ts';

it('the run that must be reported is none behind which a reported due time still waits', () => {
  const checks = new JobChecks({ ...workloadOf(planOf(1)), hasHang: true }, new Violations());
  const world = { isCalm: true } as World;
  checks.noteOverrun('reports', world);
  expect(checks.hang('reports', true, world)).toBeNull();
  expect(checks.hang('reports', false, world)).toBeInstanceOf(Promise);
});
