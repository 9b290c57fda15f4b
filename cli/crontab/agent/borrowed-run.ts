import { messageOf } from '../../../src/common/call-safely.ts';
import { abortsWith } from '../../../src/node/waiting.ts';
import { AgentLease } from '../../exec/via-agent/agent-lease.ts';
import type { AgentLeases } from '../../exec/via-agent/agent-leases.ts';
import type { LineRunner } from '../runs/line-runner.ts';
import type { RunOrder, Told } from './protocol.ts';

/**
 * Carries out one run under the lease that the agent has lent for it. Never rejects.
 *
 * @param stop Stops the command.
 */
export async function runBorrowed(
  order: RunOrder,
  { ask, facts }: AgentLeases,
  runner: LineRunner<AgentLease>,
  tell: (told: Told) => Promise<unknown>,
  stop: AbortSignal,
): Promise<void> {
  const { id, attempt, manual } = order;
  const lease = new AgentLease(ask, order, facts.leaseMs);
  await lease.begin();
  const over = abortsWith(lease.signal, stop);
  const { save, inspectSaved, deleteSaved } = lease;
  const value = { save, inspectSaved, deleteSaved };
  const run = { due: new Date(order.dueMs), attempt, manual, signal: over.signal, ...value };
  const error = await runner
    .run(order, run, lease, () => void tell({ type: 'started', id }))
    .then(() => null, messageOf);
  over.end();
  await tell({ type: 'ended', id, error, isInterrupted: lease.signal.aborted || stop.aborted });
  await lease.revoke();
}
