import { agentNodeOf } from '../../src/admin/agent-node.ts';
import { ControlServer } from '../../src/admin/control-server.ts';
import type { Lease } from '../../src/api/leadership/lease.ts';
import { ms } from '../../src/common/clocks.ts';
import type { BellwetherError } from '../../src/common/errors.ts';
import { onAbort } from '../../src/node/waiting.ts';
import { createUdpTransport } from '../../src/platform/network/udp-socket.ts';
import { openNode } from '../../src/startup/create-node.ts';
import { type AgentFlags, planAgent } from '../agent/agent-options.ts';
import { onRefusal, writeEvents, writeReplicaWait } from '../agent/event-lines.ts';
import { loggerOf } from '../agent/logger.ts';
import { agentVariable } from '../common/environment.ts';
import { type Line, UsageError, lineOf, neverWaitForReaders } from '../common/output.ts';
import { reporter } from '../exec/program.ts';
import { stuckAfterMs } from '../exec/scheduled-command.ts';
import { Seat } from './cluster/seat.ts';
import { type CrontabPlan, Machine } from './machine.ts';

/**
 * Runs a crontab on a node of its own, until it is told to stop.
 *
 * @param onOpen Called once the graceful stop is set up. Until then, a signal ends the process at
 * once.
 */
export async function runOnOwnNode(
  plan: CrontabPlan,
  flags: AgentFlags & { readonly verbose?: boolean },
  onOpen: () => void,
): Promise<void> {
  const { stops, options } = plan;
  const { election } = plan.source;
  let dropped = (_lines: number): void => {};
  neverWaitForReaders((lines) => dropped(lines));
  const agent = await planAgent(
    { ...flags, election: [election] },
    { logger: await loggerOf(flags.logLevel) },
  );
  const { name, cluster, election: times } = agent.settings;
  if (agent.whyNotLeading !== null)
    throw new UsageError([`${agent.whyNotLeading}: the crontab would never run here`]);

  const write = reporter(flags.json);
  let hear = (_line: Line): void => {};
  const onLine = (line: Line): void => {
    const isOfCrontab = line['election'] === election && line['leader'] !== null;
    const isShown = isOfCrontab ? line['leader'] !== name : SHOWN.includes(line.event);
    if (flags.verbose === true || isShown) write(line);
    hear(line);
  };
  const { node, local } = await openNode(
    agent.settings,
    // The guards end the commands first, and then the leases expire.
    { ...agent.options, crashDrainMs: 0 },
    createUdpTransport,
    (opening) => writeEvents(opening, onLine, flags.json !== true),
  );
  writeReplicaWait(local, write);
  dropped = (lines) => local.events.warn('log-dropped', { lines });
  const drainMs = ms(times.drainTimeoutUs);
  const machine = new Machine<Lease>(plan, {
    node: node.name,
    cluster,
    drainMs,
    stopBeforeMs: ms(times.stopBeforeUs),
    keptMs: (lease) => local.remainingMs(lease.name),
    write,
    note: (facts) => local.note(facts),
    variables: agentVariable(flags.socket),
  });
  hear = (line) => machine.messenger.onLine(line);
  const on = { ...agentNodeOf(node), backend: local };
  const seat = new Seat(
    on,
    election,
    {
      run: (...args) => machine.runner.run(...args),
      report: (run) => onLine(lineOf(node.name, 'run', run)),
      say: (...args) => machine.say(...args),
    },
    agent.lead,
  );
  stops.listen(agent.options.drainTimeoutMs === undefined);
  onOpen();
  if (process.pid === 1) local.events.warn('no-init', {});
  let refusal = null as BellwetherError | null;
  onRefusal(node, (error) => {
    refusal ??= error;
    stops.stop();
  });
  onAbort(stops.stopping, () => void seat.leave('stop'));

  try {
    if (agent.http !== null) {
      const server = new ControlServer({ ...on, elections: [election] });
      const address = await server.openPort(agent.http, agent.exposeStatus);
      write(lineOf(node.name, 'http', { address }));
    }
    await machine.follow(() => {
      seat.ownTrouble = machine.trouble;
      seat.offer(machine.table, { ...options, stuckMs: stuckAfterMs(drainMs) });
    });
    await seat.leave('finish');
  } finally {
    // A closing voter may wait for runs on other machines that need its vote. A further stop signal
    // ends that wait.
    onAbort(stops.killing, () => void node.close({ timeoutMs: 0 }));
    await (stops.killing.aborted ? on.closing.closeNow() : node.close());
    await machine.messenger.close(stops.killing);
  }
  if (refusal !== null) throw refusal;
}

/**
 * The events that are logged without `--verbose`. Each line has its own election, so logging all
 * changes of leaders would flood the log.
 */
const SHOWN = ['warning', 'quorum', 'run'];
