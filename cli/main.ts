#!/usr/bin/env node
import { Command, CommanderError } from 'commander';
import { BellwetherError } from '../src/common/errors.ts';
import { ConfigurableCommand } from './common/environment.ts';
import { Exit, OutputError, UsageError, writeNow } from './common/output.ts';
import { version } from './common/version.ts';

/** Exit codes of `sim` for bad arguments and internal errors. It uses 1 and 2 for verdicts. */
const SIM_USAGE = 64;
const SIM_INTERNAL = 70;

const words = process.argv.slice(2).filter((word) => !word.startsWith('-'));

/** The file of a command is loaded only when that command runs. */
const COMMANDS: Readonly<Record<string, readonly [about: string, load: () => Promise<Command>]>> = {
  demo: [
    'start N local processes that elect a leader; kill it and watch',
    async () => (await import('./demo/demo.ts')).demoCommand(),
  ],
  init: [
    'create a cluster, on its first machine',
    async () => (await import('./init.ts')).initCommand(),
  ],
  agent: [
    'run one node in the foreground',
    async () => (await import('./agent/agent.ts')).agentCommand(),
  ],
  exec: [
    'run a program only while this node leads',
    async () => (await import('./exec/exec.ts')).execCommand(),
  ],
  members: [
    'list the members, as a running agent sees them',
    async () => (await import('./client/client.ts')).membersCommand(),
  ],
  leader: [
    'show who leads, as a running agent sees it',
    async () => (await import('./client/client.ts')).leaderCommand(),
  ],
  health: [
    'show whether a running agent can take part',
    async () => (await import('./client/client.ts')).healthCommand(),
  ],
  voters: [
    'show or change who votes, through a running agent',
    async () => (await import('./client/client.ts')).votersCommand(),
  ],
  keygen: [
    'make a key that all nodes share',
    async () => (await import('./client/keys.ts')).keygenCommand(),
  ],
  keys: [
    'show which keys the members have, to change them without downtime',
    async () => (await import('./client/keys.ts')).keysCommand(),
  ],
  explain: [
    'explain the state of an election, a member or the agent itself',
    async () => (await import('./client/client.ts')).explainCommand(),
  ],
  resign: [
    'make a running agent give up its leadership',
    async () => (await import('./client/client.ts')).resignCommand(),
  ],
  handover: [
    'make a running agent hand its leadership over to another node',
    async () => (await import('./client/client.ts')).handoverCommand(),
  ],
  leave: [
    'make a running agent resign, leave the cluster and end',
    async () => (await import('./client/client.ts')).leaveCommand(),
  ],
  sim: [
    'run the protocol in the simulator',
    async () => (await import('./sim/sim.ts')).simCommand(),
  ],
};

async function main(): Promise<number> {
  const program = new Command('bellwether')
    .description(
      'Chooses one leader among your machines and shows which machines are running. Needs no database.',
    )
    .version(version())
    .addHelpText('after', '\nTry: bellwether demo');
  const asked = words[0] === 'help' ? words[1] : words[0];
  for (const [name, [about, load]] of Object.entries(COMMANDS)) {
    const command =
      name === asked ? await load() : new Command(name).allowUnknownOption().helpOption(false);
    program.addCommand(command.description(about));
  }
  configureOutputAndExit(program);
  await program.parseAsync().catch((error: unknown) => {
    const command = program.commands.find((one) => one.name() === asked);
    throw error instanceof UsageError && command instanceof ConfigurableCommand
      ? new UsageError(error.problems.map((problem) => command.nameVariables(problem)))
      : error;
  });
  return typeof process.exitCode === 'number' ? process.exitCode : Exit.ok;
}

/** Configures each command by itself: an added command inherits no settings from its parent. */
function configureOutputAndExit(command: Command): void {
  command
    .exitOverride()
    .configureOutput({ writeOut: (text) => writeNow(text), writeErr: (text) => writeNow(text, 2) });
  for (const sub of command.commands) configureOutputAndExit(sub);
}

/** Prints one message. @returns The exit code, which tells whether the user made a mistake. */
function explainFailure(error: unknown): number {
  const isSim = words[0] === 'sim';
  if (error instanceof CommanderError)
    // Commander has printed the message.
    return error.exitCode === 0 ? Exit.ok : isSim ? SIM_USAGE : Exit.usage;
  if (error instanceof Error && ['SimUsage', 'ScenarioError'].includes(error.constructor.name)) {
    writeNow(`bellwether: ${error.message}\n`, 2);
    return SIM_USAGE;
  }
  const isUsage =
    error instanceof UsageError ||
    (error instanceof BellwetherError &&
      ['ERR_OPTIONS', 'ERR_NAME_CONFLICT', 'ERR_VOTERS_DIFFER'].includes(error.code));
  if (isUsage && !isSim) {
    writeNow(`bellwether: ${error.message}\n`, 2);
    return Exit.usage;
  }
  writeNow(`bellwether: ${inWords(error)}\n`, 2);
  return isSim ? SIM_INTERNAL : Exit.failed;
}

/** Only an error that nobody expected is shown with its stack. */
function inWords(error: unknown): string {
  if (error instanceof BellwetherError) return `${error.message} (${error.code})`;
  if (error instanceof OutputError) return error.message;
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

process.exitCode = await main().catch(explainFailure);
