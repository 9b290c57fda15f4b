// echo a b c | xargs -n1 -P3 node examples/fastify.mjs
//
// A web service runs on three machines, and one of them also cleans up in the background. Its readiness check
// is at http://127.0.0.1:5001/ready
import { setTimeout as sleep } from 'node:timers/promises';
import { createNode } from 'bellwether';
import Fastify from 'fastify';

const ports = { a: 4001, b: 4002, c: 4003 }; // here, all three nodes run on one machine
const name = process.argv[2];

const node = await createNode({
  name,
  bind: `127.0.0.1:${ports[name]}`,
  voters: Object.keys(ports),
  seeds: Object.values(ports).map((port) => `127.0.0.1:${port}`),
  logger: console,
});

const app = Fastify();
app.get('/leader', () => node.leader('cleanup'));
app.get('/ready', (request, reply) => {
  const health = node.health();
  return reply.code(health.ready ? 200 : 503).send(health);
});
await app.listen({ port: ports[name] + 1_000 });

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, async () => {
    app.server.keepAliveTimeout = 1; // or a connection stays open for 72 s after its last answer
    // Requests under way may need the node, but an open connection must not hold up the handover.
    await Promise.race([app.close(), sleep(3_000, null, { ref: false })]);
    await node.close();
  });

void node.lead('cleanup', async ({ signal }) => {
  while (!signal.aborted) {
    console.log(`${name} cleans up`);
    await sleep(1_000, null, { signal });
  }
});
