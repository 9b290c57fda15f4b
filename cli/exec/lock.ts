import type { Command } from 'commander';
import { millis } from '../../src/options/arguments.ts';
import { clientCommand } from '../client/agent-client.ts';
import { type FlagsOf, addFlags, checkedFlags, number } from '../common/flag-table.ts';
import { type Line, monoMs } from '../common/output.ts';
import { NOT_FOUND } from './program.ts';
import {
  type ThroughAgentFlags,
  isMissing,
  DRAIN_FLAG,
  withAgent,
} from './via-agent/through-agent.ts';
import { hasTerminal, isInForeground, whyNoRelay } from './guard/terminal.ts';

/** EX_TEMPFAIL of sysexits.h, and the code after it. Programs rarely use these. */
const NOT_ACQUIRED = 75;
const LOST = 76;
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
  return withAgent({ command, election, flags, isShown }, async (leases, program) => {
    leases.grantOptions.lock = true;
    const { guarded } = program;
    const isAtTerminal = hasTerminal();
    const obstacle = isAtTerminal ? whyNoRelay() : null;
    process.on('SIGWINCH', () => guarded.signalRelay('SIGWINCH'));
    const { signal } = program.over;
    const untilMs = monoMs() + waitMs;
    for (;;) {
      const lease = await leases.acquire(election, signal, untilMs);
      if (lease === null) return signal.aborted ? program.exitCode : NOT_ACQUIRED;
      guarded.withTerminal = isAtTerminal && obstacle === null && isInForeground();
      const { outcome, isLost } = await leases.hold(lease, signal, async () => {
        const ending = await program.run(lease);
        return { outcome: ending, isLost: program.wasInterrupted(lease, ending) };
      });
      if (!isLost) {
        program.finish(outcome);
        if (program.hasCrashed && isAtTerminal && !guarded.withTerminal)
          leases.warn('no-terminal', { cause: obstacle ?? 'lock runs in the background' });
        return program.exitCode;
      }
      // The guard starts no command under a lease that is about to end.
      const hasRun = outcome.code !== null || outcome.signal !== null;
      if (hasRun) return LOST;
    }
  });
}
