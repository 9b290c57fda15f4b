import type { AgentPlan } from './agent-options.ts';
import type { Controlled } from '../../src/admin/commands/control.ts';
import { ControlServer } from '../../src/admin/control-server.ts';
import type { Lending } from '../../src/admin/leases/lease-api.ts';
import { type Line, lineOf } from '../common/output.ts';
import { defaultSocket, noSocket } from '../../src/admin/sockets/sockets.ts';

/**
 * Opens an agent's Unix socket and, if the user wants them, its port and its lease socket. If only
 * the default socket fails, the agent runs on without it.
 *
 * @throws BellwetherError `ERR_BIND` if an endpoint that the user asked for cannot be opened. The
 *   node is then closed.
 */
export async function openEndpoints(
  on: Controlled & Lending,
  { http, exposeStatus, socket, leaseSocket, settings }: AgentPlan,
  write: (line: Line) => void,
): Promise<void> {
  const { node } = on;
  const server = new ControlServer(on);
  const openSocket = async (path: string): Promise<void> => {
    await server.openSocket(path, on);
    write(lineOf(node.name, 'socket', { path }));
  };
  try {
    if (http !== null)
      write(lineOf(node.name, 'http', { address: await server.openPort(http, exposeStatus) }));
    if (leaseSocket !== null) {
      await server.openLeaseSocket(leaseSocket, on);
      write(lineOf(node.name, 'lease-socket', { path: leaseSocket }));
    }
    if (socket !== null) await openSocket(socket);
  } catch (error) {
    await node.close();
    throw error;
  }
  if (socket !== null) return;
  try {
    await openSocket(defaultSocket(node.name, settings.cluster));
  } catch (error) {
    write(
      lineOf(node.name, 'warning', {
        code: 'no-socket',
        details: noSocket(error, '--socket'),
      }),
    );
  }
}
