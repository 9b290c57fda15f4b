import { silentLogger } from '../common/logger.ts';
import type { Runtime } from '../common/runtime.ts';
import { LocalNode } from '../node/local-node.ts';
import type { NodeSettings } from '../options/options.ts';

/** A node that has stopped. It answers calls when the thread is gone, as any closed node would. */
export function closedNode(settings: NodeSettings, runtime: Runtime): LocalNode {
  const nothing = (): void => {};
  const wire = {
    open: () => Promise.resolve({ bound: settings.bind, receiveBufferBytes: null }),
    close: () => Promise.resolve(),
    send: nothing,
    probe: nothing,
    counters: {},
  };
  const node = new LocalNode({
    settings,
    wire,
    runtime: { ...runtime, wakeAt: nothing },
    logger: silentLogger,
  });
  node.begin(settings.bind, []);
  node.halt();
  return node;
}
