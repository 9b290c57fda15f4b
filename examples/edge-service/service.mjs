// What the service does. It has no sockets, so a test can run it on a virtual cluster.

export const SENSORS = ['cellar', 'garage', 'hall', 'living room', 'roof', 'yard'];

const MISDIRECTED = { status: 421, body: { error: 'this box is not the owner' } };
const TRIES = 4;

/**
 * @param send Passes a request to `serve` on the box that `locate` has found.
 * @param readSensor Only one box at a time may talk to a sensor.
 */
export function startService(node, { send, readSensor, writeReport }) {
  // These leases need no work in the background: requests use them.
  void node.distribute('sensors', SENSORS, () => {});
  void node.lead('settings', () => {});
  void node.schedule('report', '0 3 * * *', ({ due, signal }) => writeReport(due, signal));

  const handlers = {
    sensors: ({ signal }, { item }) => readSensor(item, signal),
    async settings({ save, saved }, { body }) {
      if (body !== undefined) await save(JSON.stringify(body));
      return body ?? JSON.parse((await saved()) ?? '{}');
    },
  };

  /** Serves a request if this box has the lease. The sender may have been wrong about that. */
  async function serve(request) {
    const lease = node.leaseOf(request.name, { item: request.item });
    if (lease === null) return MISDIRECTED;
    try {
      const value = await handlers[request.name](lease, request);
      lease.assertHeld();
      return { status: 200, body: { value, box: node.name, term: lease.term } };
    } catch (error) {
      if (!lease.held) return MISDIRECTED;
      return { status: error.code === 'ERR_OPTIONS' ? 400 : 500, body: { error: error.message } };
    }
  }

  /** Has a request served by its owner. Each request here is safe to repeat. */
  async function route(request) {
    const { name, item } = request;
    if (name === 'sensors' && !SENSORS.includes(item))
      return { status: 404, body: { error: 'no such sensor' } };
    let afterTerm = 0;
    try {
      for (let tries = 0; tries < TRIES; tries += 1) {
        const owner = await node.locate(name, { item, afterTerm });
        const answer = await (owner.isSelf
          ? serve(request)
          : send(owner, request).catch(() => null));
        if (answer === null) {
          // The owner may be alive, with only this request lost. So wait briefly for a new owner.
          await node.locate(name, { item, afterTerm: owner.term, waitMs: 1_000 }).catch(() => {});
        } else if (answer.status === MISDIRECTED.status) {
          afterTerm = owner.term; // wait for the next owner
        } else return answer;
      }
      return { status: 503, body: { error: 'the owner does not answer' } };
    } catch (error) {
      return { status: 503, body: { error: error.message } };
    }
  }

  return { route, serve };
}
