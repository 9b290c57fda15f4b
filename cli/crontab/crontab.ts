import type { Command } from 'commander';
import { resolve } from 'node:path';
import { NAME_RULE, isName } from '../../src/common/wire/read-fields.ts';
import { type AgentFlags, addAgentOptions } from '../agent/agent-options.ts';
import { ConfigurableCommand } from '../common/environment.ts';
import { type FlagsOf, addFlags, readFlags, toggle } from '../common/flag-table.ts';
import { Exit, UsageError } from '../common/output.ts';
import { exitBeforeProgram } from '../common/stop-signals.ts';
import { type AgentChoice, addAgentChoice, checkAgentFlags } from '../exec/agent-choice.ts';
import { RUN_FLAGS, runOptionsOf } from '../exec/run-flags.ts';
import { refuseOnWindows } from '../exec/guard/guarded-command.ts';
import { type Source, crontabOf, readText } from './file/load.ts';
import { CRONTAB_NAME_MAX, DEFAULT_CRONTAB } from './file/names.ts';
import { machineZone } from './file/times.ts';
import { listJobs } from './list.ts';
import { runOnOwnNode } from './own-node.ts';
import { StopRequests } from './stop-requests.ts';
import { runThroughAgent } from './through-agent.ts';

const CRONTAB_FLAGS = {
  list: toggle("check the file, print each line's name and next due time, and exit"),
  system: toggle('the file has a user before each command, as /etc/crontab does; needs root'),
  ...RUN_FLAGS,
};

type CrontabFlags = AgentFlags & AgentChoice & FlagsOf<typeof CRONTAB_FLAGS>;

export function crontabCommand(): ConfigurableCommand {
  const ofNode = addAgentOptions(new ConfigurableCommand('crontab'), { control: false });
  ofNode.options.find(({ long }) => long === '--election')!.description =
    `the crontab's name, if the cluster has several (default: ${DEFAULT_CRONTAB})`;
  return addAgentChoice(
    addFlags(ofNode, CRONTAB_FLAGS),
    'take the leases from the agent on this machine; needs no cluster settings',
  )
    .argument('<FILE>', 'a crontab, the same on each machine')
    .action(async (path: string, flags: CrontabFlags, parsed: Command) => {
      checkAgentFlags(CRONTAB_FLAGS, flags, parsed);
      await runCrontab(path, flags);
    });
}

async function runCrontab(path: string, flags: CrontabFlags): Promise<void> {
  const opened = exitBeforeProgram(() => Exit.ok);
  const problems: string[] = [];
  const options = runOptionsOf(readFlags(CRONTAB_FLAGS, flags, problems), problems);
  const { list = false, system: isSystem = false, onFailure } = flags;
  const election = electionOf(flags, problems);
  if (isSystem && !list && process.getuid?.() !== 0)
    problems.push('--system needs root, to run each line as its user');
  if (problems.length > 0) throw new UsageError(problems);
  const zone = machineZone();
  const source: Source = { path: resolve(path), election, isSystem, zone, isToRun: !list };
  const crontab = await crontabOf(await readText(source), source);
  if (list) return listJobs(crontab.jobs, flags.json === true);
  refuseOnWindows();
  const plan = { source, crontab, options, onFailure, stops: new StopRequests() };
  const { http: _ofAgent, ...local } = flags;
  await (flags.agent === true
    ? runThroughAgent(plan, local, opened)
    : runOnOwnNode(plan, flags, opened));
}

/**
 * Accepts an `election` of false, because an agent that has no election may share its file of
 * variables with this command.
 */
function electionOf({ election: given }: CrontabFlags, problems: string[]): string {
  const [election = DEFAULT_CRONTAB, ...more] = given || [];
  if (more.length > 0) problems.push('give --election once: a name for this crontab');
  if (!isName(election)) problems.push(`--election ${NAME_RULE}`);
  else if (election.length > CRONTAB_NAME_MAX)
    problems.push(`--election must have at most ${CRONTAB_NAME_MAX} characters`);
  return election;
}
