import { dirname } from 'node:path';
import type { LocalAgent } from '../../src/admin/sockets/sockets.ts';
import { givenName } from '../../src/common/replicas.ts';
import { flagWith } from '../../src/common/text/shell.ts';
import { areSiblings } from '../../src/common/names/siblings.ts';
import { UsageError } from '../common/output.ts';
import { untrustedOwner } from '../../src/admin/sockets/socket-owner.ts';
import { NoAgentError } from './no-agent.ts';

/** The name of the node, and its cluster's if that is not `default`. */
function partsOf(name: string): readonly [node: string, cluster: string] {
  const at = name.lastIndexOf('@');
  return at < 0 ? [name, ''] : [name.slice(0, at), name.slice(at)];
}

/** With `multiProcess`, whether two sockets are those of one machine's node. */
function areOne(a: LocalAgent, b: LocalAgent): boolean {
  const [[first, cluster], [second, other]] = [partsOf(a.name), partsOf(b.name)];
  return areSiblings(first, second) && cluster === other && dirname(a.path) === dirname(b.path);
}

const isSibling = (name: string): boolean => /~\d+(@|$)/.test(name);

/**
 * The agents that `--name` means. A replica also answers to the name that it was given. A machine's
 * name includes its siblings, unless `isExact`.
 */
export function named(
  agents: readonly LocalAgent[],
  name: string | undefined,
  isExact: boolean,
): readonly LocalAgent[] {
  if (name === undefined) return agents;
  const [node, cluster] = partsOf(name);
  const isOfMachine = ([its, itsCluster]: readonly [string, string]): boolean =>
    [itsCluster, ''].includes(cluster) &&
    (givenName(its) === node || (!isExact && !isSibling(name) && areSiblings(its, node)));
  return agents.filter(
    (agent) =>
      agent.name === name || agent.name.startsWith(`${name}@`) || isOfMachine(partsOf(agent.name)),
  );
}

/**
 * @returns The processes of one machine's node, the one with the machine's name first.
 * @throws UsageError if there is no such node or more than one, or if this user may not ask it.
 */
export function choose(
  agents: readonly LocalAgent[],
  name: string | undefined,
  isExact: boolean,
): readonly [LocalAgent, ...LocalAgent[]] {
  const meant = named(agents, name, isExact);
  const open = meant
    .filter(({ isOpen }) => isOpen)
    .sort((a, b) => Number(isSibling(a.name)) - Number(isSibling(b.name)));
  const [first, ...others] = open;
  if (others.some((other) => isExact || !areOne(first!, other))) {
    const list = open
      .map(
        (agent) =>
          `\n  ${flagWith('--name', agent.name)}   or   ${flagWith('--socket', agent.path)}`,
      )
      .join('');
    throw new UsageError([`${open.length} agents run here; choose one:${list}`]);
  }
  if (first !== undefined) return [first, ...others];
  const denied = meant.map((agent) => agent.name).join(', ');
  if (denied !== '')
    throw new UsageError([
      `the agent ${denied} answers only to the user that runs it and to root: try it with sudo`,
    ]);
  if (agents.length > 0)
    throw new UsageError([
      `no agent named "${name}" runs here; there are: ${agents.map((agent) => agent.name).join(', ')}`,
    ]);
  throw new NoAgentError();
}

/** @throws UsageError if root must not rely on the agent at this socket. */
export function checkOwner(path: string): void {
  const owner = untrustedOwner(path);
  if (owner !== null)
    throw new UsageError([
      `the agent at ${path} belongs to ${owner}, so root does not rely on it; start this machine's own agent, or name this one with ${flagWith('--socket', path)}`,
    ]);
}
