import { randomBytes } from 'node:crypto';
import { type Socket, createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

const RECORDED_MAX = 50_000;
/** After a pause of this process, the attacker makes up for at most this much time. */
const BURST_MS = 20;
/** Where the number of a sealed datagram begins. The encrypted part follows the number. */
const NUMBER_AT = 22;

const below = (end: number): number => Math.floor(Math.random() * end);

async function listening(): Promise<Socket> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  return socket.unref();
}

const [sender, recorder] = [await listening(), await listening()];
export const ATTACKER_PORTS = {
  attacker: sender.address().port,
  recorder: recorder.address().port,
};

/** What the suite's voters have sent. */
export const recorded: Buffer[] = [];
recorder.on('message', (bytes) => {
  recorded[recorded.length === RECORDED_MAX ? below(RECORDED_MAX) : recorded.length] = bytes;
});

/** In turn: a datagram as it was recorded, one with a changed bit, and one with a forged number. */
function datagram(turn: number): Buffer {
  const original = recorded[below(recorded.length)]!;
  if (turn % 3 === 0) return original;
  const altered = Buffer.from(original);
  if (turn % 3 === 1) altered[below(altered.length)]! ^= 1 << below(8);
  else altered.fill(randomBytes(32), Math.min(NUMBER_AT, altered.length - 1));
  return altered;
}

/** Sends to the ports of the suite's voters, on loopback. @returns How long it took, in seconds. */
export async function flood(
  ports: readonly number[],
  datagrams: number,
  perSecond: number,
): Promise<number> {
  const startedMs = performance.now();
  let [sent, due, lastMs] = [0, 0, startedMs];
  while (sent < datagrams) {
    const nowMs = performance.now();
    due = Math.min(datagrams, due + (Math.min(nowMs - lastMs, BURST_MS) * perSecond) / 1_000);
    lastMs = nowMs;
    for (; sent < due; sent += 1)
      sender.send(datagram(sent), ports[Math.floor(sent / 3) % ports.length]!, '127.0.0.1');
    await delay(1);
  }
  return (performance.now() - startedMs) / 1_000;
}
