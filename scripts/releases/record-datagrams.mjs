// A step of record.mjs: node scripts/releases/record-datagrams.mjs VERSION BUILT_CHECKOUT
//
// Writes test/compat/releases/VERSION/datagrams.json: the shortest and the longest datagram of each
// type that the release's nodes sent, each with the message that the release itself reads from it,
// and one sealed datagram.
import { Socket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { format, resolveConfig } from 'prettier';

const CLUSTER = 'recorded';
const FIRST_PORT = 17_940;
const KEY = Buffer.alloc(32, 7);

const [version, checkout] = process.argv.slice(2);
if (checkout === undefined) throw new Error('usage: record-datagrams.mjs VERSION BUILT_CHECKOUT');
const { exports } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
const load = (file) => import(pathToFileURL(resolve(checkout, file)).href);
const target = join(import.meta.dirname, '../../test/compat/releases', version);
/** 0.1 has no keys and cannot talk to later releases, so only its plain datagrams are of use. */
const isFirst = version === '0.1';

let sent = [];
/** The datagrams of n2 while it is cut off. They arrive late, when its sessions have ended. */
let delayed = null;
const send = Reflect.get(Socket.prototype, 'send');
Socket.prototype.send = function (bytes, ...rest) {
  const copy = Buffer.from(bytes);
  sent.push(copy);
  const deliver = () => send.call(this, copy, ...rest);
  if (delayed !== null && this.address().port === FIRST_PORT + 2) delayed.push(deliver);
  else deliver();
};

const { createNode } = await load(exports['.'].default);
const stateDirs = mkdtempSync(join(tmpdir(), 'record-'));
const addressOf = (i) => `127.0.0.1:${FIRST_PORT + i}`;
const start = (i, options = {}) =>
  createNode({
    cluster: CLUSTER,
    name: `n${i}`,
    bind: addressOf(i),
    seeds: [1, 2, 3].map(addressOf),
    voters: ['n1', 'n2', 'n3'],
    stateDir: join(stateDirs, `n${i}`),
    preset: 'loopback',
    insecure: true, // or the user's private key would seal the datagrams
    tags: { zone: 'süd' },
    maxBlockMs: false, // the recorder above does not reach another thread
    ...options,
  });

/** Makes a cluster send each type of message. */
async function exercise() {
  const nodes = await Promise.all([1, 2, 3, 4].map((i) => start(i)));
  const job = (lease) => lease.save?.('größe');
  for (const [priority, node] of nodes.entries())
    node.lead('job', job, { priority }).catch(unlessClosed);
  await sleep(2_000);
  delayed = [];
  await sleep(3_000);
  for (const deliver of delayed) deliver();
  delayed = null;
  await sleep(2_000);
  await nodes[2].close();
  rmSync(join(stateDirs, 'n3'), { recursive: true });
  nodes[2] = await start(3);
  await sleep(3_000);
  await nodes[3].changeVoters({ add: ['n4'] });
  await nodes[3].history?.();
  await nodes[3].broadcast?.('stale', 'größe');
  await nodes[3].status?.();
  await nodes[3].withLock?.('settings', ({ save }) => save('größe'.repeat(200)));
  for await (const text of nodes[0].watchSaved?.('settings') ?? []) if (text !== null) break;
  await cordonOntoFailingJob(nodes[0], nodes[1]);
  for (const node of nodes) await node.close();
}

/** The cordoned node reads its successor's troubles, and reclaims the job. */
async function cordonOntoFailingJob(holder, successor) {
  holder.lead('mail', ({ signal }) => once(signal, 'abort')).catch(unlessClosed);
  await sleep(1_000);
  successor.lead('mail', () => Promise.reject(new Error('no password'))).catch(unlessClosed);
  await sleep(1_000);
  await holder.cordon?.();
}

function unlessClosed(error) {
  if (error.code !== 'ERR_CLOSED') throw error;
}

async function readerOf() {
  if (isFirst) return () => undefined;
  const { DatagramMessageTransport } = await load('dist/src/transport/message-transport.js');
  let socket, message;
  const transport = { open: (handlers) => void (socket = handlers) };
  await new DatagramMessageTransport(transport, CLUSTER, console).open({
    onMessage: (read) => void (message = read),
  });
  return (bytes) => {
    socket.onDatagram(new Uint8Array(bytes), addressOf(1));
    return message;
  };
}

async function samples() {
  const read = await readerOf();
  const byType = new Map();
  for (const bytes of sent.sort((a, b) => a.length - b.length)) {
    const message = read(bytes);
    const type = [bytes[7], message?.type, message?.status, message?.reason].join();
    const sample = { hex: bytes.toString('hex'), message };
    byType.set(type, [byType.get(type)?.[0] ?? sample, sample]);
  }
  return [...new Set([...byType.values()].flat())];
}

async function sealedSample() {
  sent = [];
  const node = await start(5, { keys: [KEY] });
  await node.close();
  return { key: KEY.toString('hex'), hex: sent[0].toString('hex') };
}

await exercise();
const plain = await samples();
const sealed = isFirst ? undefined : await sealedSample();
rmSync(stateDirs, { recursive: true });

mkdirSync(target, { recursive: true });
const withHex = function (key, value) {
  return this[key] instanceof Uint8Array ? Buffer.from(this[key]).toString('hex') : value;
};
const json = JSON.stringify({ cluster: CLUSTER, sealed, plain }, withHex);
const file = join(target, 'datagrams.json');
writeFileSync(file, await format(json, { ...(await resolveConfig(file)), filepath: file }));
