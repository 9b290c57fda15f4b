import { resolve } from 'node:path';
import type { Internals } from '../api/internals.ts';
import { type Address, hostOf, isUnspecified, portOf } from '../common/address.ts';
import { BellwetherError } from '../common/errors.ts';
import type { NodeOptions, NodeSettings } from '../node/options/options.ts';
import { onAbort, waitFor } from '../node/waiting.ts';

/** The resources that no two nodes can have at the same time. */
interface Place extends Pick<NodeSettings, 'cluster' | 'name' | 'bind'> {
  readonly stateDir: string | undefined;
}

type ClosingNode = Place & Pick<Internals, 'backend' | 'closing'>;

/** How long a node whose jobs have ended at the last moment may need to free its port. */
const LEAVING_MS = 2_000;

/**
 * The global key of the nodes that close. A hot reload may evaluate another copy of this module.
 */
const CLOSING = Symbol.for('bellwether.closing-nodes');
const closingNodes = ((globalThis as { [CLOSING]?: Set<ClosingNode> })[CLOSING] ??= new Set());

/** This copy's nodes. One listener serves them all: with more than ten, Node.js warns of a leak. */
const own = new Set<ClosingNode>();
const giveUpAll = (): void => own.forEach(({ closing }) => closing.giveUp());

const placeOf = ({ cluster, name, bind }: NodeSettings, { stateDir }: NodeOptions): Place => ({
  cluster,
  name,
  bind,
  stateDir: stateDir && resolve(stateDir),
});

/**
 * Lists a node while it closes, and ends its waits when the process has nothing else left to run.
 *
 * @param settings The settings that the options ask for. A sibling runs with different ones.
 */
export function noteWhileClosing(
  { backend, closing }: Internals,
  settings: NodeSettings,
  options: NodeOptions,
): void {
  const node = { ...placeOf(settings, options), backend, closing };
  onAbort(backend.closing.signal, () => {
    if (own.size === 0) process.on('beforeExit', giveUpAll);
    own.add(node);
    closingNodes.add(node);
    backend.events.on('closed', () => {
      own.delete(node);
      closingNodes.delete(node);
      if (own.size === 0) process.off('beforeExit', giveUpAll);
    });
    if (backend.isClosed) return;
    // This voter may be waiting for a stuck job of another node in this process. It must not keep
    // the process alive for that job.
    backend.setTimer(closing.patienceMs + LEAVING_MS, () => {
      const isForNeighbour = closingNodes.values().some((one) => one.closing.awaitedJob !== null);
      if (isForNeighbour && closing.awaitedJob === null) backend.keepProcessAlive(false);
    });
  });
}

/**
 * Waits for the closing nodes of this process whose port, directory or name a new node needs.
 *
 * @throws BellwetherError `ERR_BUSY` if one of them is still at work after its grace and its drain.
 */
export async function waitForClosingNodes(
  settings: NodeSettings,
  options: NodeOptions,
): Promise<void> {
  if (closingNodes.size === 0) return;
  const [wanted, { signal }] = [placeOf(settings, options), options];
  for (const node of closingNodes) {
    const { backend, closing, name } = node;
    const taken = conflictOf(wanted, node);
    if (taken === null) continue;
    const fail = (): never => {
      signal?.throwIfAborted();
      const election = closing.awaitedJob;
      const job = election === null ? 'a job on another node' : `the job of '${election}'`;
      throw new BellwetherError(
        'ERR_BUSY',
        `the node '${name}' of this process keeps ${taken}, because its close() still waits for ${job}; await close() first, or limit it with timeoutMs`,
        { election },
      );
    };
    const timeoutMs = closing.patienceMs + LEAVING_MS;
    await waitFor<unknown>(
      backend,
      { signal, timeoutMs },
      (done) => backend.events.on('closed', done),
      fail,
    );
  }
}

function conflictOf(wanted: Place, { cluster, name, bind, stateDir }: Place): string | null {
  if (isSamePort(wanted.bind, bind)) return `the address ${bind}`;
  if (stateDir !== undefined && stateDir === wanted.stateDir) return `the directory ${stateDir}`;
  return cluster === wanted.cluster && name === wanted.name ? 'that name' : null;
}

const isSamePort = (one: Address, other: Address): boolean =>
  portOf(one) !== 0 &&
  portOf(one) === portOf(other) &&
  (hostOf(one) === hostOf(other) || isUnspecified(one) || isUnspecified(other));
