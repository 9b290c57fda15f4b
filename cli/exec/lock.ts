import type { Command } from 'commander';
import { millis } from '../../src/node/options/arguments.ts';
import { clientCommand } from '../client/agent-client.ts';
import { type FlagsOf, addFlags, checkedFlags, number } from '../common/flag-table.ts';
import { type Line, monoMs } from '../common/output.ts';
import { NOT_FOUND, type Program } from './program.ts';
import {
  type ThroughAgentFlags,
  isMissing,
  DRAIN_FLAG,
  withAgent,
} from './via-agent/through-agent.ts';
import { exitAtTerminal } from './terminal/exit.ts';
import { TerminalJob } from './terminal/terminal-job.ts';
import { hasTerminal, isInForeground } from './terminal/terminal.ts';
import type { AgentLease } from './via-agent/agent-lease.ts';
import type { AgentLeases } from './via-agent/agent-leases.ts';

/** EX_TEMPFAIL of sysexits.h, and the code after it. Programs rarely use these. */
const NOT_ACQUIRED = 75;
const LOST = 76;
const NESTED_MS = 3_000;
const WAIT_MAX_MS = 30 * 86_400_000;

const LOCK_FLAGS = {
  waitMs: number(
    'MS',
    'give up after this time; 0 takes only a free lock (default: never)',
    millis(0, WAIT_MAX_MS),
  ),
  ...DRAIN_FLAG,
};

interface LockFlags extends ThroughAgentFlags, FlagsOf<typeof LOCK_FLAGS> {
  readonly verbose?: boolean;
}

export function lockCommand(): Command {
  return addFlags(clientCommand('lock'), LOCK_FLAGS)
    .usage('[options] NAME -- command...')
    .argument('<NAME>', 'the name of the lock')
    .argument('<command...>', 'what to run, with its arguments, after --')
    .option('--verbose', 'also report when the command starts and ends')
    .action(async (name: string, command: readonly string[], flags: LockFlags) => {
      process.exitCode = await runLock(name, command, flags);
    });
}

async function runLock(
  election: string,
  command: readonly string[],
  flags: LockFlags,
): Promise<number> {
  const { waitMs = Infinity } = checkedFlags<{ waitMs?: number }>(LOCK_FLAGS, flags);
  if (isMissing(command)) return NOT_FOUND;
  // Cron mails all output, so a run without trouble has none.
  const isShown = ({ event, action, by, error }: Line): boolean =>
    flags.verbose === true ||
    event !== 'command' ||
    (action !== 'started' && (by !== null || error !== undefined));
  const wanted = { command, election, flags, isShown };
  if (!hasTerminal())
    return withAgent(wanted, (leases, program) => runOnce(leases, program, waitMs, null));

  const job = TerminalJob.create(command);
  const onEarlySignal = (signal: NodeJS.Signals): void => exitAtTerminal(() => signal);
  return withAgent({ ...wanted, job, onEarlySignal }, async (leases, program) => {
    const warn = (cause: string): void => leases.warn('no-terminal', { cause });
    if (job !== null) job.onNoTerminal = warn;
    const code = await runOnce(leases, program, waitMs, job);
    if (job === null && program.hasCrashed) warn('this system has no /proc');
    // A command that was killed could not restore the terminal's modes, so Node.js may do that.
    if (program.ended === null && code === LOST && isInForeground()) return code;
    exitAtTerminal(() => {
      // A script must also stop at a Ctrl-C that the command could not get.
      const isInterrupted = job?.signals.hasLateInterrupt ?? program.stoppedBy === 'SIGINT';
      return isInterrupted ? 'SIGINT' : program.exitSignal;
    });
    return code;
  });
}

/** A command that runs under this very lock may be waiting for itself. @returns Ends the watch. */
function watchNesting(leases: AgentLeases, election: string): () => void {
  if (process.env['BELLWETHER_ELECTION'] !== election || !process.env['BELLWETHER_TOKEN'])
    return () => {};
  const timer = setTimeout(
    () => leases.warn('lock-nested', { election, waitedMs: NESTED_MS }),
    NESTED_MS,
  );
  return () => clearTimeout(timer);
}

/** A command under a lock is still a part of the scheduled run that has started it. */
const variablesOfRun = (): Record<string, string> =>
  Object.fromEntries(
    ['BELLWETHER_DUE', 'BELLWETHER_ATTEMPT', 'BELLWETHER_MANUAL'].flatMap((name) =>
      process.env[name] === undefined ? [] : [[name, process.env[name]]],
    ),
  );

/** Waits for the lock, and runs the command under it. @returns The exit code. */
async function runOnce(
  leases: AgentLeases,
  program: Program<AgentLease>,
  waitMs: number,
  job: TerminalJob | null,
): Promise<number> {
  leases.grantOptions.lock = true;
  const { signal } = program.over;
  const { election } = program.settings;
  const untilMs = monoMs() + waitMs;
  for (;;) {
    const stopWatching = watchNesting(leases, election);
    const lease = await leases.acquire(election, signal, untilMs).finally(stopWatching);
    if (lease === null) return signal.aborted ? program.exitCode : NOT_ACQUIRED;
    job?.useLease({ lease, socket: leases.socket, guarded: program.guarded });
    const { outcome, isLost } = await leases.hold(lease, signal, async () => {
      const ending = await program.run(lease, variablesOfRun());
      return { outcome: ending, isLost: program.wasInterrupted(lease, ending) };
    });
    if (!isLost) {
      program.finish(outcome);
      return program.exitCode;
    }
    // No command is started under a lease that is about to end.
    const hasRun = outcome.code !== null || outcome.signal !== null;
    if (hasRun) return LOST;
  }
}
