import { ClusterNode } from '../../src/cluster-node.ts';
import type { ShutdownState } from '../../src/election/persistence.ts';
import { LocalNode, type Store } from '../../src/node/local-node.ts';
import { errorTrap, settingsFor, simulatedNode } from '../world/cluster-node.ts';
import type { NodeSetup, SimulatedNode } from '../world/node-interface.ts';

/**
 * A whole node as an application has it. Its program decides what it leads.
 *
 * @param start Starts the program.
 * @param isExpected Whether an error that the node logs is one that a job threw.
 */
export function nodeWithProgram(
  setup: NodeSetup,
  start: (node: ClusterNode, local: LocalNode) => void,
  isExpected: (error: unknown) => boolean,
): SimulatedNode {
  let shutdown: ShutdownState | null = null;
  const store: Store = {
    write: setup.write,
    writeShutdown: async (state) => void (shutdown = state),
    close: async () => {},
  };
  const { logger, rethrow } = errorTrap(isExpected);
  const { wire, runtime, observer } = setup;
  const settings = settingsFor(setup);
  const local = new LocalNode({ settings, wire, runtime, logger, store, observer });
  const node = new ClusterNode(local);
  local.driver.afterRun(rethrow);
  const plain = simulatedNode(local.driver, setup);
  const own: Partial<SimulatedNode> = {
    begin: () => {
      void wire.open(local.driver.handlers);
      local.begin(setup.bound, setup.seeds);
      start(node, local);
    },
    campaign: () => true,
    leave: () => void node.close(),
    handOn: () => shutdown,
  };
  // Not a copy: the getters of `plain` throw until the node has begun.
  return Object.assign(Object.create(plain) as SimulatedNode, own);
}
