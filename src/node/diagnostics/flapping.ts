import { ms } from '../../common/clocks.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { givenName } from '../../common/replicas.ts';
import { QUICK_MS, SHORT_LIVES, lineageOf } from '../../common/restarts.ts';
import { isVisitor } from '../../common/names/visitors.ts';
import type { NodeDriver } from '../driver/driver.ts';

const WINDOW_MS = 600_000;
/** A member that fails this often within the window gets the warning. */
const FAILURES = 3;
/** A member whose program throws may still leave in good order. So does one that is deployed. */
const SHORT_LIFE_MS = 30_000;

interface History {
  readonly firstName: string;
  last: Member;
  /** When this node first saw the present process. */
  seenMs: number;
  /** It came quickly after the one before, as under a supervisor and not from cron. */
  isRestart: boolean;
  ends: { readonly atMs: number; readonly isFailure: boolean }[];
}

/**
 * Warns of a member that fails again and again, or whose process does. Each time it is back before
 * `voter-missing` is due, and `status` finds it alive.
 */
export function warnOfFlapping(driver: NodeDriver): void {
  const { events, runtime, settings } = driver;
  const histories = new Map<string, History>();

  events.on('forgotten', ({ member }) => {
    const lineage = lineageOf(member);
    if (histories.get(lineage)?.last.name === member.name) histories.delete(lineage);
  });
  driver.verdicts.onMember((member) => {
    const { name, state, boot } = member;
    if (name === settings.name || isVisitor(name)) return;
    const atMs = ms(runtime.elapsedUs());
    const lineage = lineageOf(member);
    const history = histories.getOrInsert(lineage, {
      firstName: name,
      last: member,
      seenMs: atMs,
      isRestart: false,
      ends: [],
    });
    const { last, seenMs } = history;
    // This is late news of a replica that has been replaced.
    if (name !== last.name && state !== 'alive') return;
    history.last = member;
    if (boot !== last.boot) [history.seenMs, history.isRestart] = [atMs, atMs - seenMs < QUICK_MS];
    if (!isRunning(last)) return;
    // A process may be replaced before anybody has missed it.
    const isFailure = state === 'failed' || boot !== last.boot;
    const isShortLife =
      state === 'left' &&
      atMs - seenMs < SHORT_LIFE_MS &&
      (history.isRestart || driver.election.configuration.voters.includes(name));
    if (!isFailure && !isShortLife) return;
    const ends = [
      ...history.ends.filter((end) => end.atMs > atMs - WINDOW_MS),
      { atMs, isFailure },
    ];
    history.ends = ends;
    const isOften =
      ends.length >= SHORT_LIVES || ends.filter((end) => end.isFailure).length >= FAILURES;
    if (!isOften) return;
    const withinMs = Math.round(atMs - ends[0]!.atMs);
    const steadyName = name === history.firstName ? name : givenName(name);
    events.warn('member-flapping', { member: steadyName, times: ends.length, withinMs });
  });
}
