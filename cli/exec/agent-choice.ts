import type { Command } from 'commander';
import { type FlagTable, longFlag } from '../common/flag-table.ts';
import { UsageError } from '../common/output.ts';

/**
 * The flags that `--agent` allows in addition to the command's own. All other flags configure a
 * node.
 */
const WITH_AGENT = [
  ...['--agent', '--socket', '--name', '--election', '--drain-timeout-ms'],
  ...['--json', '--verbose'],
];

/** The flags of a command that either is a node or uses the agent's. */
export interface AgentChoice {
  readonly verbose?: boolean;
  readonly agent?: boolean;
}

/** @param help The help text of `--agent`. */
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

/**
 * Refuses typed flags that do not fit the choice of `--agent`. Environment variables are not
 * checked, because the agent and this command may share one file of them.
 */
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
