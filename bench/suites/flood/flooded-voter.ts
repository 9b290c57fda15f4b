import { Socket, createSocket } from 'node:dgram';
import type * as Library from '../../../src/index.ts';
import { obey } from '../../support/obey.ts';
import type { Accepted } from './audit.ts';

/** The second argument of a voter's process, as JSON. The first has the options of its node. */
export interface Setup {
  /** The library's file. Null: the sources, with taps that show what the node accepts. */
  readonly library: string | null;
  /** The port that the flood comes from. */
  readonly attacker: number;
  /** Everything that the voters send also goes to this port, as if a switch mirrored it. */
  readonly recorder: number;
}

/** What a voter has counted since its start. */
export interface VoterReport {
  readonly leader: string | null;
  readonly lost: number;
  /** How often it has declared a member failed. */
  readonly failed: number;
  readonly accepted: Accepted | null;
  readonly counters: Readonly<Record<string, number>>;
}

const options = JSON.parse(process.argv[2]!) as Library.NodeOptions;
const { library, attacker, recorder } = JSON.parse(process.argv[3]!) as Setup;

// A release has no other place at which to see what it sends.
const mirror = createSocket('udp4');
const send = Reflect.get(Socket.prototype, 'send');
Socket.prototype.send = function (this: Socket, ...args: unknown[]): void {
  const [datagram, port] = args as [Uint8Array, unknown];
  if (this !== mirror && port !== attacker) mirror.send(datagram, recorder, '127.0.0.1');
  Reflect.apply(send, this, args);
};

async function open(): Promise<{ node: Library.ClusterNode; accepted: Accepted | null }> {
  if (library === null) return (await import('./audit.ts')).openAudited(options, attacker);
  const { createNode } = (await import(library)) as typeof Library;
  return { node: await createNode(options), accepted: null };
}

const { node, accepted } = await open();
let [lost, failed] = [0, 0];
node.on('lost', () => (lost += 1));
node.on('member', ({ member }) => {
  if (member.state === 'failed') failed += 1;
});
void node.lead('job', () => {});

obey({
  report: (): VoterReport => {
    const leader = node.leader('job').name;
    return { leader, lost, failed, accepted, counters: node.metrics() };
  },
});
