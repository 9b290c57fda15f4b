import type { Member } from './member.ts';
import { givenName } from './replicas.ts';

/** A restart is quick if it comes this soon after the last start. Cron and deploys take longer. */
export const QUICK_MS = 45_000;
/** Number of short-lived processes that counts as a restart loop, even if each exited cleanly. */
export const SHORT_LIVES = 5;
/** After so many crashes in a row, a job does not count as running between two of them. */
export const CRASH_LOOP = 3;
/** Drops of a job count as a row if they are less than this apart, and a node stands back as long. */
export const STAND_BACK_MS = 600_000;

/** The name that all processes of one member share. A replica gets a new name with each start. */
export function lineageOf({ name, address }: Pick<Member, 'name' | 'address'>): string {
  const given = givenName(name);
  return given === name ? name : `${given} ${address}`;
}
