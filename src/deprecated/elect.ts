import { ms } from '../common/clocks.ts';
import type { NodeDriver } from '../node/driver.ts';

/**
 * Emits `elect` when the voters name this node as the next leader, and when they no longer do.
 *
 * @param candidacies Returns the elections in which this node is a candidate or leads.
 */
export function watchElect(driver: NodeDriver, candidacies: () => readonly string[]): void {
  const { name: self, election: config } = driver.settings;
  const told = new Set<string>();
  let nextLookUs = 0;

  const isNext = (name: string): boolean => {
    const { election } = driver;
    if (election.candidacyOf(name)?.isWanted !== true) return false;
    // The voters name nobody between two leaders, which is when the next one matters most.
    if (election.leaderOf(name).leader === null) return told.has(name);
    return election.nextOf(name)?.name === self;
  };

  driver.events.on('elected', ({ election }) => void told.delete(election));
  // A candidate takes a step at each renewal anyway, so this needs no timer.
  driver.afterRun(() => {
    const nowUs = driver.runtime.elapsedUs();
    if (nowUs < nextLookUs) return;
    nextLookUs = nowUs + config.renewUs / 4;
    for (const election of new Set([...told, ...candidacies()])) {
      const next = isNext(election);
      if (next === told.has(election)) continue;
      if (next) told.add(election);
      else told.delete(election);
      driver.events.emit('elect', { election, next, withinMs: next ? ms(config.leaseUs) : 0 });
    }
  });
}
