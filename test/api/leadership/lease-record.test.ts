import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ClusterNode } from '../../../src/api/cluster-node.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { TestMachines, threeVoters } from '../../support/machines.ts';
import { stateOf, tolerate } from '../../support/promises.ts';

let world: TestMachines;
let a: ClusterNode;
let b: ClusterNode;
let lease: Lease;

/** Lets `ms` pass, and expects that `answer` has resolved by then. */
async function within<T>(ms: number, answer: Promise<T>): Promise<T> {
  await world.run(ms);
  expect(await stateOf(answer)).toBe('resolved');
  return answer;
}

beforeEach(async () => {
  ({ world, a, b } = await threeVoters());
  lease = await within(2_000, a.campaign('job'));
});

describe('the value that a leader saves', () => {
  it('is null at first', async () => {
    expect(await within(10, lease.saved())).toBeNull();
  });

  it('is saved after one round trip, and found by the next leader after a crash', async () => {
    await within(10, lease.save('page 6'));
    await within(10, lease.save('page 7'));
    expect(await within(10, lease.saved())).toBe('page 7');
    world.kill('a');
    const next = await within(3_000, b.campaign('job'));
    expect(await within(10, next.saved())).toBe('page 7');
  });

  it('can still be saved while the job ends', async () => {
    lease.resign();
    expect(lease.signal.aborted).toBe(true);
    await within(10, lease.save('page 8'));
    await within(100, lease.release());
    const next = await within(100, b.campaign('job'));
    expect(await within(10, next.saved())).toBe('page 8');
  });

  it('is not saved without a majority, and `save` rejects when the tenure ends', async () => {
    world.link = (from, to) => from === to;
    const saving = lease.save('unseen');
    await world.run(100);
    expect(await stateOf(saving)).toBe('pending');
    await Promise.all([lease.release(), world.run(1_000)]);
    expect(await stateOf(saving)).toBe('rejected ERR_NOT_LEADER');
    expect(await stateOf(lease.save('late'))).toBe('rejected ERR_NOT_LEADER');
    expect(await stateOf(lease.saved())).toBe('rejected ERR_NOT_LEADER');
  });

  it('does not keep the node from closing if it cannot be saved', async () => {
    world.link = (from, to) => from === to;
    const saving = lease.save('unseen');
    saving.catch(tolerate('ERR_NOT_LEADER'));
    const closed = a.close();
    await world.run(5_000);
    await closed;
    expect(await stateOf(saving)).toBe('rejected ERR_NOT_LEADER');
  });

  it('is refused, not awaited for ever, if the work goes on after the node has closed', async () => {
    await Promise.all([a.close(), world.run(5_000)]);
    expect(await stateOf(lease.save('late'))).toBe('rejected ERR_NOT_LEADER');
    expect(await stateOf(lease.saved())).toBe('rejected ERR_NOT_LEADER');
  });

  it('takes no memory that is kept until the lease ends', { tags: 'slow' }, async () => {
    setFlagsFromString('--expose-gc');
    const gc = runInNewContext('gc') as () => void;
    const usedAfterSaving = async (): Promise<number> => {
      for (let i = 0; i < 50; i += 1) {
        const saves = Array.from({ length: 100 }, () => lease.save('x'));
        await within(10, Promise.all(saves));
      }
      gc();
      return process.memoryUsage().heapUsed;
    };
    await usedAfterSaving();
    const before = await usedAfterSaving();
    expect((await usedAfterSaving()) - before).toBeLessThan(1_000_000);
  });

  it('has at most 4,096 bytes', async () => {
    await within(30, lease.save('é'.repeat(2_048)));
    await expect(lease.save('é'.repeat(2_049))).rejects.toMatchObject({ code: 'ERR_OPTIONS' });
  });
});
