import type { Now } from '../../src/common/clocks.ts';
import { Bids } from '../../src/node/elections/bids.ts';
import { BlockWatch } from '../../src/node/elections/block-watch.ts';
import type { ChangeObserver } from '../../src/node/change-observer.ts';
import type { NodeDriver } from '../../src/node/driver.ts';
import { FollowedNames } from '../../src/node/elections/followed-names.ts';
import { LeasePublisher } from '../../src/thread/lease-publisher.ts';
import { readLease } from '../../src/thread/lease-reader.ts';
import { SharedMemory, type Slot } from '../../src/thread/shared-memory.ts';
import type { SimulatedNode, ThreadSetup } from './node-interface.ts';

/** Gives a simulated node what the thread of `maxBlockMs` adds to a real one. */
export function withThread(
  node: SimulatedNode,
  driver: NodeDriver,
  { maxBlockMs, lastBeatUs }: ThreadSetup,
  observer: ChangeObserver,
): SimulatedNode {
  const memory = new SharedMemory(new ArrayBuffer(SharedMemory.BYTES));
  const leases = new LeasePublisher(driver, memory);
  const bids = new Bids(driver, new FollowedNames(driver));
  const slots = new Map<string, Slot>();
  driver.beforeLoss = ({ name, reason }) => leases.lose(name, reason);
  driver.dispatch.onNews = (news) => {
    bids.onNews(news);
    if (news.type === 'elected') slots.set(news.name, leases.open(news.name));
  };
  // The election reports what voters refuse. It never sees a bid that waited during a hang and
  // then found the node's own table full.
  const refuse = driver.dispatch.refuse.bind(driver.dispatch);
  driver.dispatch.refuse = (name, election) => {
    refuse(name, election);
    observer.election({ type: 'refused', name });
  };
  const plain = { begin: node.begin.bind(node), leave: node.leave.bind(node) };
  const overrides: Partial<SimulatedNode> = {
    begin: () => {
      plain.begin();
      new BlockWatch(driver, bids, maxBlockMs, lastBeatUs);
    },
    campaign: (name, priority, order) => bids.campaign(name, { priority, group: '', ...order }),
    campaignInPartition: (name, priority, stableAfterMs) =>
      bids.campaignInPartition(name, { priority, stableAfterMs }),
    setPriority: (name, priority) => bids.setPriority(name, priority),
    leave: () => {
      plain.leave();
      for (const name of bids.names) bids.withdraw(name);
    },
    readLease: (name: string, now: Now) => {
      const slot = slots.get(name);
      if (slot === undefined) return null;
      const { stopBeforeUs } = driver.settings.election;
      const reading = readLease(memory, slot, { now: () => now }, stopBeforeUs);
      return typeof reading === 'number' ? reading : null;
    },
  };
  return Object.assign(node, overrides);
}
