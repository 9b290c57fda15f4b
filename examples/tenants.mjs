// Keeps one schedule for each row of a table. Every node reads the table on its own, now and then.
import { nextRuns } from 'bellwether';

/** @returns A function to call with all rows, each `{ id, cron, timeZone }`. */
export function tenantSchedules(node, job, onError) {
  const started = new Map();

  function start(name, { id, cron, timeZone }) {
    const version = `${cron} ${timeZone}`;
    if (started.get(name)?.version === version) return;
    const zone = { timeZone: timeZone ?? 'UTC' };
    nextRuns(cron, zone); // throws for a bad row, so its former schedule goes on
    started.get(name)?.stop.abort();
    const stop = new AbortController();
    started.set(name, { version, stop });
    node
      .schedule(name, cron, (run) => job(id, run), { ...zone, signal: stop.signal })
      .catch((error) => onError(name, error));
  }

  function remove(name) {
    started.get(name).stop.abort();
    started.delete(name);
    // ERR_BUSY: another node still has the schedule. The last one to learn of this removes it.
    node.removeSchedule(name).catch((error) => error.code === 'ERR_BUSY' || onError(name, error));
  }

  return (rows) => {
    const wanted = new Map(rows.map((row) => [`tenant-${row.id}`, row]));
    for (const name of started.keys()) if (!wanted.has(name)) remove(name);
    for (const [name, row] of wanted) {
      try {
        start(name, row);
      } catch (error) {
        onError(name, error);
      }
    }
  };
}
