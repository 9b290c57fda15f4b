import { randomBytes } from 'node:crypto';
import type { Address } from '../../../src/common/address.ts';
import { silentLogger } from '../../../src/common/logger.ts';
import { Kind, type Ping } from '../../../src/membership/wire/messages.ts';
import { createUdpTransport } from '../../../src/platform/network/udp-socket.ts';
import { DatagramMessageTransport } from '../../../src/transport/message-transport.ts';
import { SealedTransport } from '../../../src/transport/sealing/sealed-transport.ts';
import { clusterKey } from '../../../src/transport/sealing/secret.ts';

const OUTSTANDING = 32;

const ping: Ping = {
  kind: Kind.ping,
  from: 'n1',
  boot: 1,
  incarnation: 0,
  digest: 1,
  health: 0,
  seq: 1,
  target: 'n2',
  updates: [],
  asksVersion: false,
};

/**
 * Sends `count` pings to and fro between two sockets in this process, over UDP on loopback.
 *
 * @returns Processor time in microseconds for each ping that was encoded, sent, received and
 *   decoded.
 */
export async function datagramCostUs(count: number, secret: Uint8Array | null): Promise<number> {
  let received = 0;
  let onDone: () => void = () => {};
  const open = async (): Promise<{
    readonly wire: DatagramMessageTransport;
    readonly bound: Address;
  }> => {
    const udp = createUdpTransport({ bind: '127.0.0.1:0' });
    const transport =
      secret === null
        ? udp
        : new SealedTransport(udp, {
            keys: [clusterKey(secret, 'bench')],
            sealing: 'require',
            randomBytes,
            monotonicMs: () => performance.now(),
            wallMs: Date.now,
          });
    const wire = new DatagramMessageTransport(transport, 'bench', silentLogger);
    const { bound } = await wire.open({
      onMessage: (_, from) => {
        received += 1;
        if (received >= count) onDone();
        else wire.send(ping, from);
      },
      onSendFailure: () => {},
    });
    return { wire, bound };
  };
  const [one, other] = [await open(), await open()];
  const exchange = async (pings: number, until: number): Promise<void> => {
    [received, count] = [0, until];
    const done = new Promise<void>((resolve) => (onDone = resolve));
    for (let i = 0; i < pings; i += 1) one.wire.send(ping, other.bound);
    await done;
  };
  const wanted = count;
  await exchange(1, 1_000); // after this, both know each other's session, and the code is compiled
  const before = process.cpuUsage();
  await exchange(OUTSTANDING, wanted);
  const { user, system } = process.cpuUsage(before);
  await Promise.all([one.wire.close(), other.wire.close()]);
  return (user + system) / wanted;
}
