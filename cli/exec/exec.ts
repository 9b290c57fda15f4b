import { constants } from 'node:os';
import { ms } from '../../src/common/clocks.ts';
import type { Address } from '../../src/common/address.ts';
import { BellwetherError } from '../../src/common/errors.ts';
import { openNode } from '../../src/create-node.ts';
import type { Lease } from '../../src/leadership/lease.ts';
import { type AgentFlags, addAgentOptions, planAgent } from '../agent/agent-options.ts';
import { ConfigurableCommand } from '../common/environment.ts';
import { loggerOf } from '../agent/logger.ts';
import { ControlServer } from '../control/http-api.ts';
import { humanLine, nameTaken, writeEvents } from '../agent/event-lines.ts';
import { createUdpTransport } from '../../src/platform/network/udp-socket.ts';
import {
  Exit,
  type Line,
  UsageError,
  lineOf,
  neverWaitForReaders,
  writeNow,
} from '../common/output.ts';
import { type StopSignal, exitOnStopSignal, onStopSignal } from '../common/stop-signals.ts';
import {
  type RunProgram,
  type ScheduleFlags,
  addScheduleOptions,
  canRun,
  planSchedule,
  runOnSchedule,
} from './scheduled-command.ts';
import { GuardedCommand, type Outcome } from './supervised-command.ts';

/** Exit codes as shells use them. */
const NOT_FOUND = 127;
const SIGNAL_BASE = 128;

interface ExecFlags extends AgentFlags, ScheduleFlags {
  readonly verbose?: boolean;
}

export function execCommand(): ConfigurableCommand {
  return addScheduleOptions(addAgentOptions(new ConfigurableCommand('exec'), { control: false }))
    .option(
      '--verbose',
      'print every event of the node to standard error, not only those that concern the program',
    )
    .argument('<program...>', 'what to run, with its arguments, after --')
    .addHelpText(
      'after',
      `
Runs the program while this node leads the election, and nowhere else. The program should not end by itself:
exec would then end with the same exit code, and another machine would start the program. If this node loses
its leadership, the program gets SIGTERM shortly before the end of the lease, and SIGKILL at the end. It runs again
when this node leads again.

The program gets the variables BELLWETHER_ELECTION, BELLWETHER_TERM (a number that is higher for each new leader),
BELLWETHER_TOKEN, BELLWETHER_NODE and BELLWETHER_CLUSTER, and no other that begins with BELLWETHER_.
Only the program writes to standard output.

With --schedule, the program runs once at each due time, on one machine, and exec stays running whatever its
exit code. The program also gets BELLWETHER_DUE (ISO 8601) and BELLWETHER_ATTEMPT (from 1). If it is stopped and
does not end with exit code 0, or if its machine dies, the next leader repeats the run, unless --at-most-once is set.

SIGTERM, SIGINT or SIGHUP to exec: the program gets SIGTERM and may take --drain-timeout-ms to end; then the
lease is released. A second signal kills the program. All this includes the processes that the program started,
also through a shell or npm.

Examples, the same on the machines n1, n2 and n3:
  bellwether exec --election worker --voters n1,n2,n3 --join n1 --join n2 --join n3 -- /usr/local/bin/worker
  bellwether exec --election nightly --schedule '0 3 * * *' --voters n1,n2,n3 --join n1 --join n2 --join n3 -- ./nightly.sh`,
    )
    .action(async (command: readonly string[], flags: ExecFlags) => {
      process.exitCode = await runExec(command, flags);
    });
}

async function runExec(command: readonly string[], flags: ExecFlags): Promise<number> {
  const opened = exitOnStopSignal(codeOfSignal);
  let dropped = (_lines: number): void => {};
  neverWaitForReaders((lines) => dropped(lines));
  const schedule = planSchedule(flags);
  const plan = await planAgent(flags, { logger: await loggerOf(flags.logLevel) });
  const { stopBeforeUs, drainTimeoutUs } = plan.settings.election;
  const [election, ...more] = plan.elections;
  if (plan.whyNotLeading !== null)
    throw new UsageError([`${plan.whyNotLeading}: exec would never run the program here`]);
  if (election === undefined || more.length > 0)
    throw new UsageError(['--election must be given once: exec runs one program for one election']);

  const write = (line: Line): void =>
    writeNow(flags.json === true ? `${JSON.stringify(line)}\n` : `${humanLine(line)}\n`, 2);
  const isShown = ({ event }: Line): boolean =>
    flags.verbose === true || ['elected', 'lost', 'warning', 'quorum', 'run'].includes(event);
  const guarded = new GuardedCommand({
    command,
    stopBeforeMs: ms(stopBeforeUs),
    drainMs: ms(drainTimeoutUs),
  });
  const node = await openNode(
    plan.settings,
    // The guard releases the lease only after the command has ended, and so does exec.
    { ...plan.options, crashDrainMs: 0 },
    createUdpTransport,
    (opening) => writeEvents(opening, (line) => isShown(line) && write(line)),
    (releaseDatagrams) => guarded.keepReleaseDatagrams(releaseDatagrams),
  ).catch((error: unknown) => {
    guarded.close();
    throw error;
  });

  dropped = (lines) => node.driver.events.warn('log-dropped', { lines });

  const over = new AbortController();
  let ended: Outcome | null = null;
  let stoppedBy: StopSignal | null = null;
  let isRunning = false;
  opened();
  onStopSignal((signal) => {
    if (stoppedBy !== null) guarded.kill();
    else if (isRunning)
      write(
        lineOf(node.name, 'command', {
          action: 'stopping',
          election,
          signal,
          drainMs: ms(drainTimeoutUs),
        }),
      );
    stoppedBy ??= signal;
    over.abort();
  });
  let rival: Address | null = null;
  node.on('name-conflict', (event) => {
    if (!event.gaveUp) return;
    rival = event.rival;
    over.abort();
  });
  let otherVoters: string | null = null;
  node.on('warning', ({ code, details }) => {
    if (code !== 'ERR_VOTERS_DIFFER') return;
    otherVoters = String(details['message']);
    over.abort();
  });

  void guarded.lost.then((outcome) => {
    write(lineOf(node.name, 'command', { action: 'ended', election, ...outcome }));
    ended = outcome;
    over.abort();
  });

  const runProgram: RunProgram = async ({ term, token, signal }, more) => {
    const say = (action: string, facts: object): void =>
      write(lineOf(node.name, 'command', { action, election, term, ...facts }));
    const nowMs = (): number => ms(node.driver.runtime.now().leaderUs);
    let drainEndMs = Infinity;
    // How long voters still keep the name for this node, not how long the job may use the lease:
    // the node goes on renewing it while the command drains. After that time it releases the name,
    // so the command must be gone by then.
    const leftMs = (): number => Math.min(node.driver.remainingMs(election), drainEndMs - nowMs());
    const stop = (): void => {
      drainEndMs = nowMs() + ms(drainTimeoutUs);
      guarded.stop();
    };
    signal.addEventListener('abort', stop, { once: true });
    const env = {
      BELLWETHER_ELECTION: election,
      BELLWETHER_TERM: String(term),
      BELLWETHER_TOKEN: token,
      BELLWETHER_NODE: node.name,
      BELLWETHER_CLUSTER: plan.settings.cluster,
      ...more,
    };
    const outcome = await guarded.run(env, leftMs, (pid) => {
      isRunning = true;
      say('started', { pid });
    });
    isRunning = false;
    signal.removeEventListener('abort', stop);
    say('ended', {
      code: outcome.code,
      signal: outcome.signal,
      by: outcome.by,
      ...(outcome.error === null ? {} : { error: outcome.error }),
    });
    if (outcome.by === 'guard-lost') {
      ended = outcome;
      over.abort();
    }
    return outcome;
  };

  const job = async (lease: Lease): Promise<void> => {
    const outcome = await runProgram(lease, {});
    // If the command was stopped because the lead was lost, it runs again when this node leads
    // again. `signal` may not have aborted yet, because the guard stops the command at that very
    // moment. A command that ended by itself is done, even if the lead was lost meanwhile.
    const lost = outcome.by !== null && (lease.signal.aborted || outcome.by === 'deadline');
    if (lost && !over.signal.aborted) return lease.resign();
    ended = outcome;
    over.abort();
  };

  try {
    if (plan.http !== null) {
      const server = new ControlServer({ node, elections: [election] });
      write(lineOf(node.name, 'http', { address: await server.openPort(plan.http) }));
    }
    const lead = { ...plan.lead, signal: over.signal };
    if (schedule === null) await node.lead(election, job, lead);
    else {
      const running = runOnSchedule(node, election, schedule, lead, runProgram);
      for (const { cron, timeZone, guarantee, next } of node.schedules)
        write(
          lineOf(node.name, 'schedule', {
            election,
            cron,
            timeZone,
            guarantee,
            next: next?.toISOString(),
          }),
        );
      // Otherwise a misspelt path would show only at the first due time. It may be installed by then.
      if (!canRun(command[0]!))
        node.driver.events.warn('no-program', {
          message: `the program ${command[0]} does not exist, or may not be run`,
        });
      await running;
    }
  } finally {
    await node.close();
    guarded.close();
  }
  const taken = rival as Address | null;
  const done = ended as Outcome | null;
  if (taken !== null && done?.by !== null)
    throw new BellwetherError('ERR_NAME_CONFLICT', nameTaken(node.name, taken), {
      name: node.name,
      rival: taken,
    });
  const differs = otherVoters as string | null;
  if (differs !== null && done?.by !== null)
    throw new BellwetherError('ERR_VOTERS_DIFFER', differs);
  if (schedule !== null && done === null && stoppedBy !== null) return Exit.ok;
  return exitCodeOf(ended, stoppedBy);
}

const codeOfSignal = (signal: NodeJS.Signals): number => SIGNAL_BASE + constants.signals[signal];

function exitCodeOf(ended: Outcome | null, stoppedBy: StopSignal | null): number {
  if (ended !== null && ended.error !== null) return NOT_FOUND;
  if (ended !== null && ended.signal !== null) return codeOfSignal(ended.signal);
  // There is also no code if exec was stopped before the command had started.
  return ended?.code ?? (stoppedBy === null ? Exit.failed : codeOfSignal(stoppedBy));
}
