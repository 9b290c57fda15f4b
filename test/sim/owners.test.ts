import { expect, it } from 'vitest';
import { Violations } from '../../sim/invariants/invariants.ts';
import { OwnerCheck } from '../../sim/invariants/owners.ts';

const LEASE_US = 2_000_000;

/** A machine whose clock is right, and whose lease ends at `lease.endUs`. */
function machineOf(name, lease) {
  const clock = { course: 0, when: (us) => us };
  const node = { election: { leaseEndUs: () => lease.endUs } };
  return { name, state: 'running', clock, process: { clock, node } };
}

/** A job on `a` is told to stop, its lease ends, and `b` begins the same work beside it. */
function violationsOf({ isPlanned, endsAtUs }) {
  const violations = new Violations();
  const owners = new OwnerCheck(violations);
  const lease = { endUs: LEASE_US };
  owners.toldToStop(owners.began('report', machineOf('a', lease), 'report', 0), 0, isPlanned);
  lease.endUs += LEASE_US;
  owners.observe(LEASE_US / 2);
  lease.endUs = -Infinity;
  owners.observe(endsAtUs);
  owners.began('report', machineOf('b', { endUs: Infinity }), 'report', 3 * LEASE_US);
  return violations.list.map(({ id }) => id);
}

it('a node that gives away a renewed lease beside its slow job breaks jobs.J11', () => {
  expect(violationsOf({ isPlanned: true, endsAtUs: LEASE_US })).toEqual(['jobs.J11']);
});

it('a lease that could not be renewed, or that a stated limit ends, does not', () => {
  expect(violationsOf({ isPlanned: true, endsAtUs: 2 * LEASE_US })).toEqual([]);
  expect(violationsOf({ isPlanned: false, endsAtUs: LEASE_US })).toEqual([]);
});

/** A node finds its lease too short, and the datagram that it reads renews it in the same step. */
function afterLateRenewal(successorAtUs) {
  const violations = new Violations();
  const owners = new OwnerCheck(violations);
  const lease = { endUs: LEASE_US };
  const a = machineOf('a', lease);
  const work = owners.began('report', a, 'report', 0);
  const nowUs = 0.9 * LEASE_US;
  lease.endUs = 2 * LEASE_US;
  owners.toldToStop(work, nowUs, false);
  owners.lost(a.process, 'report', LEASE_US, nowUs);
  lease.endUs = -Infinity;
  owners.began('report', machineOf('b', { endUs: Infinity }), 'report', successorAtUs);
  return violations.list.map(({ id }) => id);
}

it('a job is protected until the end that it was told, and not by a renewal after that', () => {
  expect(afterLateRenewal(0.95 * LEASE_US)).toEqual(['jobs.J1']);
  expect(afterLateRenewal(1.5 * LEASE_US)).toEqual([]);
});
