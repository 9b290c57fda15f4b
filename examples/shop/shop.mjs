// What each box of a shop does. Its I/O and its timer are passed in, so that the test can run it in virtual time.

const POLL_MS = 5_000;
const RETRY_MS = 1_000;
const CACHE_MS = 60_000;

/**
 * @typedef {{ version: string, cents: Record<string, number> }} Prices
 *
 * @typedef {object} Parts
 * @property {(signal: AbortSignal) => Promise<Prices>} readPrices Asks the head office.
 * @property {(box: import('bellwether').Owner) => Promise<Prices>} fetchPrices Asks another box.
 * @property {(item: string) => Promise<number>} readStock Asks the shop's database.
 * @property {(ms: number, signal?: AbortSignal) => Promise<unknown>} sleep
 * @property {(text: string) => void} log
 */

/** @param {import('bellwether').ClusterNode} node @param {Parts} parts */
export function startShop(node, parts) {
  return {
    peers: followPeers(node, parts),
    prices: followPrices(node, parts),
    stock: cacheStock(node, parts),
  };
}

/** @param {import('bellwether').ClusterNode} node @param {Parts} parts */
function followPeers(node, { log }) {
  const peers = new Map();
  const update = (member) => {
    const { name, state, tags, boot } = member;
    const isUp = state === 'alive' || state === 'suspect';
    if (isUp && tags.kind === 'till' && name !== node.name) {
      if (peers.get(name)?.boot !== boot)
        log(`sees ${name} ${peers.has(name) ? 'restart' : 'come'}`);
      peers.set(name, member);
    } else if (peers.delete(name)) log(`sees ${name} go`);
  };
  node.members.forEach(update); // those that createNode has found get no event
  node.on('member', ({ member }) => update(member));
  return peers;
}

/**
 * Only the leader uses the uplink. It publishes the version of the list, and the others fetch the list from it.
 *
 * @param {import('bellwether').ClusterNode} node @param {Parts} parts
 */
function followPrices(node, { readPrices, fetchPrices, sleep, log }) {
  let prices = null;
  const adopt = (list, signal) => {
    signal.throwIfAborted(); // a late answer must not replace a newer one
    if (list.version !== prices?.version) log(`has the prices ${list.version}`);
    prices = list;
  };

  async function publish({ signal, setPayload }) {
    for (let published = null; !signal.aborted; await sleep(POLL_MS, signal)) {
      adopt(await readPrices(signal), signal);
      if (prices.version !== published) setPayload(prices.version);
      published = prices.version;
    }
  }

  async function download(signal) {
    while (!signal.aborted)
      try {
        return adopt(await fetchPrices(await node.locate('prices', { signal })), signal);
      } catch (error) {
        if (signal.aborted) return;
        log(`cannot fetch the prices: ${error.message}`);
        await sleep(RETRY_MS);
      }
  }

  async function follow() {
    let stop = new AbortController();
    for await (const { payload } of node.observe('prices')) {
      stop.abort();
      stop = new AbortController();
      // Without a leader, the box goes on with the list that it has.
      if (payload !== null && payload !== prices?.version) void download(stop.signal);
    }
    stop.abort();
  }

  void node.lead('prices', publish, { onError: 'resign' });
  void follow();
  return () => prices;
}

/** @param {import('bellwether').ClusterNode} node @param {Parts} parts */
function cacheStock(node, { readStock, sleep }) {
  // It holds promises, so that a notice also drops a read that is under way.
  const cache = new Map();
  node.subscribe('stale', ({ text }) => cache.delete(text));
  return {
    get(item) {
      if (!cache.has(item)) {
        const count = readStock(item);
        const drop = () => cache.get(item) === count && cache.delete(item);
        cache.set(item, count);
        count.then(() => sleep(CACHE_MS)).then(drop, drop); // a box that is cut off misses notices
      }
      return cache.get(item);
    },
    invalidate: (item) => node.broadcast('stale', item),
  };
}
