import type { Tags } from '../member.ts';
import { CORDON_TAG, KEPT_TAG } from './reserved-tags.ts';

/** The longest reason for a cordon, in characters. */
export const REASON_MAX = 200;

/** A job that runs for this long without throwing counts as working. */
export const TRIAL_MS = 2_000;

/** The latest call of `cordon` or `uncordon` on a machine. */
export interface CordonState {
  readonly isOn: boolean;
  /** Unix time in seconds. Among the processes of a machine, the later state counts. */
  readonly sinceS: number;
  readonly reason: string;
}

/** What a member says of its cordon. */
export interface PublishedCordon extends CordonState {
  /** It has work that is still on its way to another node. */
  readonly isMoving: boolean;
  /** The elections that had nowhere to go. Only a process with siblings tells them. */
  readonly kept: readonly string[];
}

/** The tags for a cordon, the longest form first. A node publishes the first that it has room for. */
export function cordonTags({ isOn, sinceS, reason, isMoving, kept }: PublishedCordon): Tags[] {
  const head = `${isOn ? '' : '-'}${sinceS.toString(36)}${isMoving ? '*' : ''}`;
  const withReason = (text: string): Tags => ({ [CORDON_TAG]: `${head} ${text}`.trimEnd() });
  const names = [kept.slice(0, 32), kept.slice(0, 4)].filter(({ length }) => length > 0);
  return [
    ...names.map((some) => ({ ...withReason(reason), [KEPT_TAG]: some.join(' ') })),
    ...[reason, /^.{0,20}/su.exec(reason)![0], ''].map(withReason),
  ];
}

/** @returns Null if the member has no such tag. */
export function readCordon(tags: Tags): PublishedCordon | null {
  const match = /^(-?)([0-9a-z]{1,8})(\*?)(?: (.*))?$/s.exec(tags[CORDON_TAG] ?? '');
  if (match === null) return null;
  const [, off, since, moving, reason = ''] = match;
  return {
    isOn: off === '',
    sinceS: Number.parseInt(since!, 36),
    reason,
    isMoving: moving !== '',
    kept: tags[KEPT_TAG]?.split(' ') ?? [],
  };
}

export const isCordoned = (member: { readonly tags: Tags } | undefined): boolean =>
  member?.tags[CORDON_TAG] !== undefined && readCordon(member.tags)?.isOn === true;
