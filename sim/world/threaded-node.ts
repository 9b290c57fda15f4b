import type { Now } from '../../src/common/clocks.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import { LeasePublisher } from '../../src/node/thread/lease-publisher.ts';
import { readLease } from '../../src/node/thread/lease-reader.ts';
import { SharedMemory, type Slot } from '../../src/node/thread/shared-memory.ts';
import type { SimulatedNode, ThreadSetup } from './node-interface.ts';

/** Gives a simulated node what the thread of `maxBlockMs` adds to a real one. */
export function withThread(
  node: SimulatedNode,
  local: LocalNode,
  { maxBlockMs, lastBeatUs }: ThreadSetup,
): SimulatedNode {
  const { driver } = local;
  const memory = new SharedMemory(new ArrayBuffer(SharedMemory.BYTES));
  const leases = new LeasePublisher(driver, memory);
  const slots = new Map<string, Slot>();
  driver.beforeLoss = (change) => leases.onLoss(change);
  local.attach((notification) => {
    if (notification.type === 'elected')
      slots.set(notification.name, leases.open(notification.name));
  });
  local.watchApplication(maxBlockMs, lastBeatUs);
  node.readLease = (name: string, now: Now) => {
    const slot = slots.get(name);
    if (slot === undefined) return null;
    const { stopBeforeUs } = driver.settings.election;
    const reading = readLease(memory, slot, { now: () => now }, stopBeforeUs);
    return typeof reading === 'number' ? reading : null;
  };
  return node;
}
