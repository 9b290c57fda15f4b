import { hash32 } from '../hash.ts';
import { givenName } from '../replicas.ts';

/*
 * With `multiProcess`, the process that has the machine's port is the machine's node. Each other
 * process is a sibling: a member without a vote, on a port of its own.
 */

/** The first port of a sibling lies this far above the machine's, past those of the recipes. */
const FIRST_OFFSET = 10;
export const SIBLINGS_MAX = 64;
/** A name has at most 64 characters, and the port takes six. */
const STEM_MAX = 58;
const PORT = /~\d+$/;

/** The ports that the siblings of the node at `port` may take, lowest first. */
export function siblingPorts(port: number): readonly number[] {
  const ports = Array.from({ length: SIBLINGS_MAX }, (_, i) => port + FIRST_OFFSET + i);
  return ports.filter((each) => each <= 65_535);
}

/**
 * The name has the port, and not the process id. So a new process replaces a former one in the list
 * of members, which would otherwise grow with each reload.
 */
export const siblingName = (machineNode: string, port: number): string =>
  `${stemOf(machineNode)}~${port}`;

/** Whether two different members are processes of one machine's node. */
export function areSiblings(a: string, b: string): boolean {
  if (a === b || !(PORT.test(a) || PORT.test(b))) return false;
  const [first, second] = [a, b].map((name) => stemOf(name.replace(PORT, '')));
  // The name of a replica changes with each start, so its siblings have the one that was given.
  return first === second || (PORT.test(a) ? first === givenName(b) : second === givenName(a));
}

/** Long names often differ only in their ends, so a hash stands for what is cut off. */
function stemOf(name: string): string {
  if (name.length <= STEM_MAX) return name;
  return name.slice(0, STEM_MAX - 8) + hash32(name).toString(16).padStart(8, '0');
}
