import type { Command } from 'commander';
import { UsageError } from '../common/output.ts';

/** No agent runs on this machine. What helps depends on the command, so `adviceFor` adds that. */
export class NoAgentError extends UsageError {
  constructor() {
    super([
      process.geteuid?.() === 0
        ? 'no agent runs here'
        : 'this user runs no agent here; if another user does, try it with sudo',
    ]);
  }
}

const IN_SERVICE = "If your service runs the node, call serveAdmin from 'bellwether/admin' in it.";
/** These commands need an agent that may take leases. */
const TAKE_LEASES = ['exec', 'lock'];
/** These commands move work off the node that they reach, so a new agent would not help. */
const MOVE_WORK = ['cordon', 'resign', 'handover', 'leave'];
/** These commands concern the whole cluster, so even a member that has just joined can carry them out. */
const FOR_ANY_MEMBER = ['voters', 'keys', 'broadcast', 'subscribe'];

/** @returns The ways in which this command can reach a cluster without a running agent. */
export function adviceFor(command: Command): string {
  const name = command.name();
  const offers = (flag: string): boolean =>
    command.options.some(({ long, hidden }) => long === flag && !hidden);
  if (TAKE_LEASES.includes(name))
    return `${IN_SERVICE} Otherwise start an agent with \`bellwether agent\`.`;
  if (offers('--join'))
    return `To ask the cluster through any member, add --join HOST --key-file FILE. ${IN_SERVICE}`;
  if (MOVE_WORK.includes(name))
    return `${IN_SERVICE} To move the program of an \`exec\` without --agent, stop that \`exec\`.`;
  if (FOR_ANY_MEMBER.includes(name))
    return `${IN_SERVICE} Otherwise start \`bellwether agent --name console --role observer --bind :0\` with the cluster's --voters, --join and --key-file, and a --state-dir of its own.`;
  if (offers('--http'))
    return `${IN_SERVICE} To ask an \`exec\` or another machine, add --http with the address that it serves.`;
  return IN_SERVICE;
}
