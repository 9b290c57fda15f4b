import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { obey } from '../../support/obey.ts';

// Clients of the lease API. Each has a connection and a name of its own, and keeps its lease.
const REFRESH_MS = 1_000;
let lost = 0;

async function beClient(socketPath: string, name: string): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  const ask = (method: string, path: string, body = ''): Promise<string | null> =>
    new Promise((resolve, reject) => {
      request({ socketPath, agent, method, path }, (answer) =>
        resolve(text(answer).then((all) => (answer.statusCode! < 300 ? all : null))),
      )
        .on('error', reject)
        .end(body);
    });
  const granted = await ask('POST', '/v1/leases', JSON.stringify({ name, waitMs: 60_000 }));
  if (granted === null) throw new Error(`${name} was not granted`);
  const { id } = JSON.parse(granted) as { id: string };
  const keep = async (): Promise<void> => {
    while ((await ask('PUT', `/v1/leases/${id}`)) !== null) await sleep(REFRESH_MS);
    lost += 1;
  };
  void keep();
}

let grants: Promise<void>[] = [];

const orders = {
  connect(socket: string, count: number): void {
    grants = Array.from({ length: count }, (_, i) => beClient(socket, `client-${i}`));
  },
  untilGranted: async (): Promise<void> => void (await Promise.all(grants)),
  lost: (): number => lost,
};

export type Orders = typeof orders;
obey(orders);
