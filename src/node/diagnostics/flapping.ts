import { ms } from '../../common/clocks.ts';
import { type Member, isRunning } from '../../common/member.ts';
import { isVisitor } from '../../common/visitors.ts';
import type { NodeDriver } from '../driver.ts';

const WINDOW_MS = 600_000;
/** A member that fails this often within the window gets the warning. */
const FAILURES = 3;
/** A voter whose program throws may still leave in good order. So does one that is deployed. */
const SHORT_LIVES = 5;
const SHORT_LIFE_MS = 30_000;

interface History {
  last: Member;
  /** When this node first saw the present process. */
  seenMs: number;
  ends: { readonly atMs: number; readonly isFailure: boolean }[];
}

/**
 * Warns of a member that fails again and again, or whose process does. Each time it is back before
 * `voter-missing` is due, and `status` finds it alive.
 */
export function warnOfFlapping(driver: NodeDriver): void {
  const { events, runtime, settings } = driver;
  const histories = new Map<string, History>();

  events.on('forgotten', ({ member }) => histories.delete(member.name));
  events.on('member', ({ member }) => {
    const { name, state, boot } = member;
    if (name === settings.name || isVisitor(name)) return;
    const atMs = ms(runtime.elapsedUs());
    const history = histories.get(name) ?? { last: member, seenMs: atMs, ends: [] };
    histories.set(name, history);
    const { last, seenMs } = history;
    history.last = member;
    if (boot !== last.boot) history.seenMs = atMs;
    if (!isRunning(last)) return;
    // A process may be replaced before anybody has missed it.
    const isFailure = state === 'failed' || boot !== last.boot;
    const isShortLife =
      state === 'left' &&
      atMs - seenMs < SHORT_LIFE_MS &&
      driver.election.configuration.voters.includes(name);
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
    events.warn('member-flapping', { member: name, times: ends.length, withinMs });
  });
}
