import type { Member } from '../member.ts';
import { siblingName } from '../names/siblings.ts';
import { givenName, readReplicaTag } from '../replicas.ts';
import { SIBLING_TAG } from './reserved-tags.ts';

/** The member that has the application of this one's process: itself, or the sibling that runs it. */
export function applicationOf({ name, tags }: Member): string {
  const port = tags[SIBLING_TAG];
  if (port === undefined) return name;
  return siblingName(readReplicaTag(tags) === null ? name : givenName(name), Number(port));
}
