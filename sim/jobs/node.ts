import { ClusterNode } from '../../src/api/cluster-node.ts';
import { internalsOf } from '../../src/api/internals.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import { introspection } from '../../src/platform/process/introspection.ts';
import { simulatedNode } from '../world/cluster-node.ts';
import type { NodeSetup, SimulatedNode } from '../world/node-interface.ts';
import { behindThread, blockLimitsOf } from './threaded-program.ts';

/**
 * A whole node as an application has it. Its program decides what it leads.
 *
 * @param start Starts the program.
 * @param onError Gets each error that the node logs.
 * @param hasGrace Without it, a leave stops all work at once, because the process ends a second later.
 */
export function nodeWithProgram(
  setup: NodeSetup,
  start: (node: ClusterNode, local: LocalNode) => void,
  onError: (error: unknown) => void,
  hasGrace: boolean,
): SimulatedNode {
  const maxBlockMs = setup.thread?.maxBlockMs;
  const blockLimits = maxBlockMs === undefined ? {} : blockLimitsOf(setup, maxBlockMs);
  const { local, node: plain } = simulatedNode({ ...setup, blockLimits }, onError);
  const thread = maxBlockMs === undefined ? null : behindThread(local, maxBlockMs);
  const node = thread?.node ?? new ClusterNode(local, introspection);
  const own: Partial<SimulatedNode> = {
    ...(thread !== null && { setBlocked: thread.setBlocked }),
    begin: () => {
      plain.begin();
      start(node, local);
    },
    campaign: () => true,
    leave: () => void (hasGrace ? node.close() : internalsOf(node).closing.closeNow()),
  };
  // Not a copy: the getters of `plain` throw until the node has begun.
  return Object.assign(Object.create(plain) as SimulatedNode, own);
}
