import type { ClusterNode } from '../../cluster-node.ts';
import { internalsOf } from '../../internals.ts';
import { isClusterWorker } from '../../platform/multi-process/choose-port.ts';

/** The application's own listener may still need the node. */
const GRACE_MS = 5_000;

/**
 * `worker.disconnect()` ends a worker of `node:cluster` by closing the sockets that it shares. Ours
 * is not shared, so it would keep the old code running and leading.
 */
export function closeAfterDisconnect(node: ClusterNode): void {
  if (!isClusterWorker() || node.isClosed) return;
  const { port } = internalsOf(node);
  const closeSoon = (): void =>
    void port.setTimer(GRACE_MS, () => {
      if (port.closing.signal.aborted) return;
      port.logger.info({}, `${node.name} closes, because its worker was disconnected`);
      void node.close();
    });
  if (!process.connected) return closeSoon();
  process.once('disconnect', closeSoon);
  node.on('closed', () => process.off('disconnect', closeSoon));
}
