import type { Member } from '../member.ts';
import { IDLE_TAG } from './reserved-tags.ts';

/** The elections that an agent takes part in by itself, and so runs nothing for. */
export const idleElectionsOf = (member: Pick<Member, 'tags'> | undefined): readonly string[] =>
  member?.tags[IDLE_TAG]?.split(' ') ?? [];
