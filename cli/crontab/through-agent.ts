import { DRAIN_DEFAULT_MS } from '../../src/admin/leases/lease-broker.ts';
import type { NodeOptions } from '../../src/node/options/options.ts';
import { agentVariable } from '../common/environment.ts';
import { checkedFlags } from '../common/flag-table.ts';
import { neverWaitForReaders } from '../common/output.ts';
import { reporter } from '../exec/program.ts';
import type { AgentLease } from '../exec/via-agent/agent-lease.ts';
import { AgentLeases } from '../exec/via-agent/agent-leases.ts';
import { AgentNotes } from '../exec/via-agent/agent-notes.ts';
import { DRAIN_FLAG, type ThroughAgentFlags } from '../exec/via-agent/through-agent.ts';
import { AgentLink } from './agent/link.ts';
import { type CrontabPlan, Machine } from './machine.ts';

/**
 * Runs a crontab with the local agent's leases, until it is told to stop.
 *
 * @param onOpen Called once the graceful stop is set up. Until then, a signal ends the process at
 * once.
 */
export async function runThroughAgent(
  plan: CrontabPlan,
  flags: ThroughAgentFlags,
  onOpen: () => void,
): Promise<void> {
  const { drainTimeoutMs } = checkedFlags<NodeOptions>(DRAIN_FLAG, flags);
  const drainMs = Math.ceil(drainTimeoutMs ?? DRAIN_DEFAULT_MS);
  const write = reporter(flags.json);
  const leases = await AgentLeases.find(flags, write);
  const notes = (leases.notes = new AgentNotes(leases.ask));
  neverWaitForReaders((lines) => leases.warn('log-dropped', { lines }));
  const { name: node, cluster, stopMs } = leases.facts;
  const machine = new Machine<AgentLease>(plan, {
    node,
    cluster,
    drainMs,
    stopBeforeMs: stopMs,
    keptMs: (lease) => lease.keptMs(),
    stopMs: (lease) => lease.stopMs,
    write,
    note: (facts) => notes.add(facts),
    variables: agentVariable(leases.socket),
  });
  const link = new AgentLink(leases, plan, machine, drainMs);
  plan.stops.listen(drainTimeoutMs === undefined);
  onOpen();
  if (process.pid === 1) leases.warn('no-init', {});
  try {
    await Promise.all([machine.follow(() => link.update()), link.run()]);
  } finally {
    plan.stops.stop();
    await machine.messenger.close(plan.stops.killing);
    await notes.sent;
  }
}
