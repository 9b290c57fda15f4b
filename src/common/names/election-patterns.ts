/**
 * The group of similar names for a status report: `devices/a7` → `devices/*`, `shard-12` →
 * `shard-*`.
 */
export const patternOf = (name: string): string => `${/^[^/:#\d]*[/:#]?/.exec(name)![0]}*`;
