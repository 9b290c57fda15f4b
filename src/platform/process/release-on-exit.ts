import type { ClusterNode } from '../../cluster-node.ts';

/** One listener serves all nodes of this process: with more than ten, Node.js warns of a leak. */
const releases = new Set<() => void>();
const releaseAll = (): void => {
  for (const release of releases) release();
};

/**
 * Releases this node's unused leases when the process ends without `close`: by an uncaught
 * exception, by `process.exit`, or because it has nothing left to do. After a SIGKILL, only the
 * companion process can release them.
 *
 * A lease under which a job may still run is not released here. When Node emits `exit`, other
 * listeners of that event and other threads still run.
 */
export function releaseOnExit(node: ClusterNode): void {
  const { campaigns, driver } = node;
  const release = (): void => {
    try {
      driver.run((now) => {
        const { election } = driver;
        for (const [name, term] of [...driver.dispatch.announced]) {
          if (campaigns.isRunning(name, term)) continue;
          election.resign(name, 'shutdown', now);
          election.jobEnded(name, term);
        }
        driver.election.advance(now);
        driver.election.leave(now);
      });
    } catch (error) {
      driver.logger.error(
        { err: error },
        'the leases could not be released at exit; the next leaders have to wait until they have run out',
      );
    }
  };
  if (releases.size === 0) process.on('exit', releaseAll);
  releases.add(release);
  node.on('closed', () => {
    releases.delete(release);
    if (releases.size === 0) process.off('exit', releaseAll);
  });
}
