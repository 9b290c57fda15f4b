import { silentLogger } from '../common/logger.ts';
import type { Runtime } from '../common/runtime.ts';
import { LocalNode, noWire } from '../node/local-node.ts';
import type { NodeSettings } from '../options/options.ts';

/** A node that has stopped. It answers calls when the thread is gone, as any closed node would. */
export function closedNode(settings: NodeSettings, runtime: Runtime): LocalNode {
  const node = new LocalNode({
    settings,
    wire: noWire(settings.bind),
    runtime: { ...runtime, wakeAt: () => {} },
    logger: silentLogger,
  });
  node.begin(settings.bind, []);
  node.halt();
  return node;
}
