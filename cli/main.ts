import { type Command, CommanderError } from 'commander';
import { isError } from '../src/common/call-safely.ts';
import { BellwetherError } from '../src/common/errors.ts';
import { refuseOldRuntime } from '../src/common/old-runtime.ts';
import { readOwnFile } from '../src/platform/installation.ts';
import { NoAgentError, adviceFor } from './client/no-agent.ts';
import { programFor } from './commands.ts';
import { showHelp } from './help/help.ts';
import { ConfigurableCommand } from './common/environment.ts';
import { runAsChild, wouldIgnoreSignals } from './common/first-process.ts';
import { readFlagValues } from './common/flag-values.ts';
import { Exit, OutputError, UsageError, writeNow } from './common/output.ts';
import { readWords } from './common/words.ts';
import { wordsOf } from './needs-library.ts';

/** Exit codes of `sim` for bad arguments and internal errors. It uses 1 and 2 for verdicts. */
const SIM_USAGE = 64;
const SIM_INTERNAL = 70;

// Without a listener, Node.js opens its debugger at this signal, on a port that every local user can
// reach, and this process may hold the key. logrotate sends it to make a service reopen its log.
process.on('SIGUSR1', () => {});

const typed = process.argv.slice(2);
const words = wordsOf(typed);

async function main(): Promise<number> {
  refuseOldRuntime();
  if (wouldIgnoreSignals(words[0])) return runAsChild();
  if (typed[0] === '--licenses') {
    writeNow(`${readOwnFile('LICENSE')}\n${readOwnFile('dist/THIRD-PARTY-LICENSES.txt')}`);
    return Exit.ok;
  }
  const program = await programFor(words);
  configureOutputAndExit(program);
  program.hook('preAction', (_, chosen) => {
    // A configurable command first has to read its variables.
    if (!(chosen instanceof ConfigurableCommand)) readFlagValues(chosen);
  });
  const [asked] = words;
  if (asked === 'help') showHelp(program, words.slice(1), typed.includes('--help-all'));
  const command = program.commands.find((one) => one.name() === asked);
  const isFirst = command !== undefined && typed[0]!.trimEnd() === asked;
  const args = isFirst ? [asked, ...(await readWords(command, typed.slice(1)))] : typed;
  await program.parseAsync(args, { from: 'user' }).catch((error: unknown) => {
    if (error instanceof NoAgentError && command !== undefined)
      throw new UsageError([`${error.message}. ${adviceFor(command)}`]);
    throw error instanceof UsageError && command instanceof ConfigurableCommand
      ? new UsageError(error.problems.map((problem) => command.nameVariables(problem)))
      : error;
  });
  return typeof process.exitCode === 'number' ? process.exitCode : Exit.ok;
}

/** Configures each command by itself: an added command inherits no settings from its parent. */
function configureOutputAndExit(command: Command): void {
  command.exitOverride().configureOutput({
    writeOut: (text) => writeNow(text),
    writeErr: (text) => writeNow(text, 2),
    // A surplus argument may be a key, and standard error may be a log.
    outputError: (text, write) =>
      write(text.replace(/^(error: too many arguments.*? got \d+): [^]*/, '$1.\n')),
  });
  for (const sub of command.commands) configureOutputAndExit(sub);
}

/** Prints one message. @returns The exit code, which tells whether the user made a mistake. */
function explainFailure(error: unknown): number {
  const isSim = words[0] === 'sim';
  if (error instanceof CommanderError)
    // Commander has printed the message.
    return error.exitCode === 0 ? Exit.ok : isSim ? SIM_USAGE : Exit.usage;
  if (isError(error) && ['SimUsage', 'ScenarioError'].includes(error.constructor.name)) {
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
  writeNow(`bellwether: ${formatError(error)}\n`, 2);
  return isSim ? SIM_INTERNAL : Exit.failed;
}

/** Only an error that nobody expected is shown with its stack. */
function formatError(error: unknown): string {
  if (error instanceof BellwetherError) return `${error.message} (${error.code})`;
  if (error instanceof OutputError) return error.message;
  return isError(error) ? (error.stack ?? error.message) : String(error);
}

// This file also runs as CommonJS, which has no `await` at its top level. A command that
// waits for something that cannot come must still not end as a success.
const failUnfinished = (): void => void (process.exitCode = Exit.failed);
process.once('beforeExit', failUnfinished);
void main()
  .catch(explainFailure)
  .then((code) => {
    process.off('beforeExit', failUnfinished);
    process.exitCode = code;
  });
