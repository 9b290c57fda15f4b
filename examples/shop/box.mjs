// echo a b c | xargs -n1 -P3 node examples/shop/box.mjs
//
// The tills of a shop list each other, follow the leader's prices, and tell each other when their cache is stale.
// Ask any of them, at port 5001, 5002 or 5003, and edit office.json meanwhile:
//
//   curl 127.0.0.1:5001/peers
//   curl 127.0.0.1:5002/prices
//   curl 127.0.0.1:5003/stock/tea
//   curl 127.0.0.1:5001/stale/tea -X POST
//
// On real boxes, set KEY_FILE and STATE_DIRECTORY. They find each other by multicast, and any further name is a
// till without a vote. Whoever can reach the HTTP port, 8080, may use it.
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { createNode } from 'bellwether';
import { serveAdmin } from 'bellwether/admin';
import Fastify from 'fastify';
import { startShop } from './shop.mjs';

const { KEY_FILE, STATE_DIRECTORY } = process.env;
const name = process.argv[2];
const ports = { a: 4001, b: 4002, c: 4003 }; // without a key, all three run on one machine
const laptop = {
  bind: `127.0.0.1:${ports[name]}`,
  seeds: Object.values(ports).map((port) => `127.0.0.1:${port}`),
};
const http = KEY_FILE
  ? { host: '0.0.0.0', port: 8080 }
  : { host: '127.0.0.1', port: ports[name] + 1_000 };

const node = await createNode({
  name,
  voters: ['a', 'b', 'c'],
  ...(KEY_FILE ? { keyFile: KEY_FILE, stateDir: STATE_DIRECTORY } : laptop),
  tags: { port: String(http.port) },
  logger: console,
});

// This file stands for the head office and the shop's database.
const office = async () =>
  JSON.parse(await readFile(new URL('office.json', import.meta.url), 'utf8'));
const urlOf = ({ host, tags }) => `http://${host}:${tags.port}`;
// No await comes between createNode and this call, so its listener hears every notice.
const shop = startShop(node, {
  readPrices: async () => (await office()).prices,
  readStock: async (item) => (await office()).stock[item] ?? 0,
  async fetchPrices(box) {
    // A box without power does not refuse.
    const response = await fetch(`${urlOf(box)}/prices`, { signal: AbortSignal.timeout(2_000) });
    if (!response.ok) throw new Error(`${box.name} answers ${response.status}`);
    return response.json();
  },
  sleep: (ms, signal) => sleep(ms, null, { signal, ref: false }),
  log: (text) => console.log(`${name} ${text}`),
});
await serveAdmin(node); // for `bellwether members` and `bellwether keys`

const app = Fastify({ forceCloseConnections: true });
app.get('/peers', () => [...shop.peers.values()].map(urlOf));
app.get('/prices', (_, reply) => shop.prices() ?? reply.code(503).send());
app.get('/stock/:item', ({ params }) => shop.stock.get(params.item));
app.post('/stale/:item', ({ params }) => shop.stock.invalidate(params.item));
await app.listen(http);
node.setTags({ ...node.self.tags, kind: 'till' }); // only now, so that no peer calls too early

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => node.close().then(() => app.close()));
