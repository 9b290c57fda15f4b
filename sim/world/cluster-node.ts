import { type Logger, silentLogger } from '../../src/common/logger.ts';
import type { ShutdownState } from '../../src/election/persistence.ts';
import { LocalNode } from '../../src/node/local-node.ts';
import { LocalReplica } from '../../src/node/replicas/replica.ts';
import type { NodeSettings } from '../../src/node/options/options.ts';
import { storeOf } from '../run/store.ts';
import { closing, stepThrough } from './closing.ts';
import type { NodeFactory, NodeSetup, SimulatedNode } from './node-interface.ts';
import { withThread } from './threaded-node.ts';

/** The same node that applications run, driven synchronously. */
export const clusterNode: NodeFactory = (setup) => {
  const { local, node } = simulatedNode(setup);
  // The election reports what voters refuse. It never sees a bid that finds the node's own table
  // full.
  const { dispatch } = local.driver;
  const refuse = dispatch.refuse.bind(dispatch);
  dispatch.refuse = (name, election) => {
    refuse(name, election);
    setup.observer.election({ type: 'refused', name });
  };
  if (setup.thread !== undefined) return withThread(node, local, setup.thread);
  local.attach(() => {}); // the application hears all from the observer
  return node;
};

function settingsFor(setup: NodeSetup): NodeSettings {
  const { name, bound, tags, membership, election, replaceVoterAfterMs, votersWanted } = setup;
  return {
    name,
    cluster: 'simulated',
    bind: bound,
    advertise: null,
    tags,
    priority: 0,
    role: election.neverVotes === true ? 'member' : 'candidate',
    receiveBufferBytes: null,
    replaceVoterAfterMs,
    votersWanted,
    replicas: setup.replicas?.settings,
    ...setup.blockLimits,
    membership,
    election,
  };
}

/**
 * A node survives a listener that throws, and logs the error. Here that is a bug, so `rethrow` throws
 * it again after the step.
 *
 * @param onError Gets each error instead.
 */
function errorTrap(onError?: (error: unknown) => void): {
  readonly logger: Logger;
  readonly rethrow: () => void;
} {
  const caught: unknown[] = [];
  const trap = onError ?? ((thrown: unknown): void => void caught.push(thrown));
  const error = ({ err }: { err?: unknown }): void => {
    if (err) trap(err);
  };
  return {
    logger: { ...silentLogger, error },
    rethrow: () => {
      if (caught.length > 0) throw caught.shift();
    },
  };
}

/**
 * Makes a `LocalNode`, and the interface through which the world drives it. Where its method returns
 * a promise, the world calls the election instead.
 */
export function simulatedNode(
  setup: NodeSetup,
  onError?: (error: unknown) => void,
): { readonly local: LocalNode; readonly node: SimulatedNode } {
  const { wire, runtime, observer, replicas } = setup;
  let shutdown: ShutdownState | null = null;
  const store = storeOf(setup.write, (state) => (shutdown = state));
  const { logger, rethrow } = errorTrap(onError);
  const settings = settingsFor(setup);
  const local = new LocalNode({
    settings,
    wire,
    runtime,
    logger,
    store,
    observer,
    Replica: LocalReplica,
  });
  if (replicas !== undefined) local.search = { lookUp: replicas.lookUp, isDiscovering: false };
  const { driver } = local;
  driver.afterRun(rethrow);
  const parts = new Set<string>();
  const node: SimulatedNode = {
    begin: () => {
      void wire.open(driver.handlers);
      local.begin(setup.bound, setup.seeds);
    },
    join: (seeds) => local.join(seeds),
    catchUp: () => driver.run(() => {}),
    campaign: (name, priority, order) => {
      local.campaign(name, { priority, group: '', ...order });
      return true;
    },
    watch: (name) => local.follow(name),
    campaignInPartition: (name, priority, stableAfterMs) => {
      parts.add(name);
      void local.campaignInPartition(name, priority, stableAfterMs);
    },
    resign: (name, reason, to) => {
      const term = local.termOf(name);
      if (term > 0) local.resign(name, term, reason, to);
    },
    successor: (name) => local.successor(name),
    jobEnded: (name, term) => local.jobEnded(name, term),
    isHeld: (name) => local.isHeld(name),
    load: (name) => driver.run(() => driver.election.load(name)),
    save: (name, value) => driver.run(() => driver.election.save(name, value)),
    setPriority: (name, priority) => local.setPriority(name, priority),
    setTags: (tags) => local.setTags(tags),
    advertise: (address) => local.advertise(address),
    changeVoters: (change) => driver.run((now) => driver.election.changeVoters(change, now)),
    forceVoters: (voters) => void driver.run((now) => driver.election.forceVoters(voters, now)),
    notices: local,
    handOn: () => shutdown,
    leave: () => {
      for (const name of parts) local.releaseInPartition(name, 'shutdown');
      node.goOnLeaving = stepThrough(driver, closing(local, setup.elections));
      node.goOnLeaving();
    },
    get isClosed() {
      return local.isClosed;
    },
    get isReady() {
      return local.health().ready;
    },
    get replicasWait() {
      return local.voters().replicasWait ?? null;
    },
    get membership() {
      return driver.membership;
    },
    get partition() {
      return driver.partition;
    },
    get election() {
      return driver.election;
    },
  };
  return { local, node };
}
