import type { Command } from 'commander';
import { type FlagTable, longFlag } from '../common/flag-table.ts';
import { UsageError } from '../common/output.ts';

/** Beside a command's own flags, those that have a meaning with `--agent`. All others set up a node. */
const WITH_AGENT = [
  ...['--agent', '--socket', '--name', '--election', '--drain-timeout-ms'],
  ...['--json', '--verbose'],
];

/** The flags of a command that either is a node or uses the agent's. */
export interface AgentChoice {
  readonly verbose?: boolean;
  readonly agent?: boolean;
}

/** @param help That of `--agent`. */
export const addAgentChoice = <C extends Command>(command: C, help: string): C =>
  command
    .option('--agent', help)
    .option(
      '--socket <PATH>',
      "with --agent: the agent's --socket or --lease-socket, if it has one",
    )
    .option(
      '--verbose',
      'print every event of the node to standard error, not only those that concern the program',
    );

/** Variables are not refused, because one file may hold those of the agent and of this command. */
export function checkAgentFlags(own: FlagTable, { agent }: AgentChoice, parsed: Command): void {
  const typed = parsed.options
    .filter((option) => parsed.getOptionValueSource(option.attributeName()) === 'cli')
    .map((option) => `--${option.name().replace(/^no-/, '')}`);
  if (agent !== true && typed.includes('--socket'))
    throw new UsageError(['--socket needs --agent']);
  const allowed = [...Object.keys(own).map(longFlag), ...WITH_AGENT];
  const ofNode = [...new Set(typed)].filter((flag) => !allowed.includes(flag));
  if (agent === true && ofNode.length > 0)
    throw new UsageError([
      `with --agent, ${parsed.name()} runs no node: leave out ${ofNode.join(', ')}`,
    ]);
}
