import { onTestFinished } from 'vitest';
import { createTestCluster } from '../../sim/testing/index.ts';
import { silentLogger } from '../../src/common/logger.ts';

export const NAMES = ['a', 'b', 'c'];
export const untilAborted = ({ signal }) =>
  new Promise((done) => (signal.aborted ? done() : signal.addEventListener('abort', done)));

/**
 * Three voters in virtual time under a supervisor. `app(node, site)` runs in each process, and a job
 * that is `site.work` or `site.crash` is recorded.
 */
export function sickSite(app, options = {}) {
  const cluster = createTestCluster({
    voters: NAMES,
    stateDir: 'state',
    now: '2026-03-02T12:00:30Z',
    logger: silentLogger,
    ...options,
  });
  onTestFinished(() => cluster.nodes.forEach(({ name }) => cluster.kill(name)));
  const [dying, restartsAt, working] = [new Set(), new Map(), new Set()];
  const boot = (node) => {
    node.on('warning', ({ code, details }) => site.warned.push({ node: node.name, code, details }));
    app(node, site);
  };
  const site = {
    cluster,
    /** The nodes whose health check fails. */
    unwell: new Set(),
    warned: [],
    starts: 0,
    crashes: 0,
    async work(node, lease) {
      const one = { node, lease };
      site.starts += 1;
      working.add(one);
      await untilAborted(lease);
      working.delete(one);
    },
    crash: (node, lease) => (dying.add(node.name), untilAborted(lease)),
    /** The nodes on which `work` runs, once for each lease. */
    workers: () =>
      [...working]
        .filter(({ node }) => cluster.nodes.includes(node))
        .map(({ node }) => node.name)
        .sort((a, b) => a.localeCompare(b)),
    codes: (code) => site.warned.filter((one) => one.code === code),
    kill(name, downMs) {
      cluster.kill(name);
      site.crashes += 1;
      restartsAt.set(name, +cluster.now + downMs);
    },
    async deploy(name) {
      await cluster.until(cluster.node(name).close());
      boot(await cluster.restart(name));
    },
    /** Lets the time pass in steps, and calls `each` after every one. */
    async pass(forMs, each = () => {}, stepMs = 250) {
      for (const endMs = +cluster.now + forMs; +cluster.now < endMs; each()) {
        await cluster.advance(stepMs);
        for (const name of dying) site.kill(name, 1_000);
        dying.clear();
        for (const [name, atMs] of restartsAt) {
          if (+cluster.now < atMs) continue;
          restartsAt.delete(name);
          cluster.restart(name).catch(() => {}); // it may be killed again before it is open
          boot(cluster.node(name));
        }
      }
    },
    async unplug(name, forMs, thenMs) {
      cluster.disconnect(name);
      await site.pass(forMs);
      cluster.reconnect(name);
      await site.pass(thenMs);
    },
    status: (name) => cluster.until(cluster.node(name).status()),
  };
  cluster.nodes.forEach(boot);
  return site;
}
