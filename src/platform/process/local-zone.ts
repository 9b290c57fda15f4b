const UTC_NAME = /^(?:Etc\/)?(?:UTC|UCT|GMT|Universal|Zulu)[+-]?0?$/i;

/** The zone in which cron would read an expression here; null if that is UTC. */
export function localZone(): string | null {
  const { CRON_TZ: ofCron, TZ: ofProcess } = process.env;
  if (ofCron) return UTC_NAME.test(ofCron) ? null : ofCron;
  // Compare offsets in January and July: UTC has many names, and London differs only in summer.
  const year = new Date().getUTCFullYear();
  if ([0, 6].every((month) => new Date(year, month).getTimezoneOffset() === 0)) return null;
  if (ofProcess) return ofProcess;
  // A copied /etc/localtime has no name, and Node.js may have been built without `Intl`.
  const name = globalThis.Intl?.DateTimeFormat().resolvedOptions().timeZone;
  return name && !UTC_NAME.test(name) ? name : 'that of /etc/localtime';
}
