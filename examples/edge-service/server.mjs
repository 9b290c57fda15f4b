// echo a b c | xargs -n1 -P3 node examples/edge-service/server.mjs
//
// Three boxes share six sensors. Ask any box, at port 5001, 5002 or 5003, and kill one meanwhile:
//
//   curl 127.0.0.1:5001/sensors/living%20room
//   curl 127.0.0.1:5002/settings -X PUT --json '{"target": 21}'
//
// On real boxes, set BOXES, KEY_FILE and STATE_DIRECTORY. Whoever can reach the HTTP port may use it.
import { setTimeout as sleep } from 'node:timers/promises';
import { createNode } from 'bellwether';
import Fastify from 'fastify';
import { startService } from './service.mjs';

const { BOXES = 'a=127.0.0.1:4001,b=127.0.0.1:4002,c=127.0.0.1:4003' } = process.env;
const boxes = Object.fromEntries(BOXES.split(',').map((box) => box.split('=')));
const name = process.argv[2];
const [host, gossipPort] = boxes[name].split(':');
const port = Number(gossipPort) + 1_000;

const node = await createNode({
  name,
  bind: boxes[name],
  voters: Object.keys(boxes),
  seeds: Object.values(boxes),
  tags: { port: String(port) },
  keyFile: process.env.KEY_FILE,
  stateDir: process.env.STATE_DIRECTORY,
  volatile: process.env.BOXES === undefined, // a trial on one machine may forget its settings
  logger: console,
});

const app = Fastify();
const answer = (handle) => async (request, reply) => {
  const { status, body } = await handle(request);
  return reply.code(status).send(body);
};
const sensor = ({ params }) => service.route({ name: 'sensors', item: params.item });
const settings = ({ body }) => service.route({ name: 'settings', body });
const forwarded = ({ body }) => service.serve(body);
app.get('/sensors/:item', answer(sensor));
app.get('/settings', answer(settings));
app.put('/settings', answer(settings));
app.post('/forwarded', answer(forwarded));
await app.listen({ host, port }); // first, so that this box can answer for what it takes

const service = startService(node, {
  async send(owner, request) {
    const response = await fetch(`http://${owner.host}:${owner.tags.port}/forwarded`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(1_500), // a box without power does not refuse
    });
    return { status: response.status, body: await response.json() };
  },
  readSensor: () => 18 + Math.round(50 * Math.random()) / 10,
  writeReport: (due) => console.log(`${name} writes the report for ${due.toISOString()}`),
});
console.log(`${name} answers at http://${host}:${port}`);

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, async () => {
    app.server.keepAliveTimeout = 1; // or a connection stays open for 72 s after its last answer
    // Requests under way may need the node, but an open connection must not hold up the handover.
    await Promise.race([app.close(), sleep(3_000, null, { ref: false })]);
    await node.close();
  });
