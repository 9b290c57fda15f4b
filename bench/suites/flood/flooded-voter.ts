import { createSocket } from 'node:dgram';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { type Header, readHeader, shortId } from '../../../src/transport/sealing/seal.ts';
import { openTapped } from './tapped-node.ts';

/**
 * The options of a voter process, which gets them as JSON in its only argument. `FLOOD_KEY` has its
 * key, if any.
 */
export interface VoterOptions {
  readonly name: string;
  readonly names: readonly string[];
  readonly ports: readonly number[];
  /** The port that the flood comes from. */
  readonly attacker: number;
  /** Everything that the voters send also goes to this port, as if a switch mirrored it. */
  readonly recorder: number;
}

/** What a voter has counted since its last report. */
export interface VoterReport {
  readonly leader: string | null;
  readonly term: number;
  /** Each lease that it lost, with the reason and the time. */
  readonly lost: readonly string[];
  /** Each member that it declared failed, with the time. */
  readonly failed: readonly string[];
  readonly fromAttacker: number;
  readonly acceptedTwice: number;
  readonly acceptedForFormerInstance: number;
  /** Accepted from the attacker before the original arrived. */
  readonly firstAsCopy: number;
  /** Originals that arrived after such a copy. The others were lost. */
  readonly originalsAfterCopy: number;
  readonly longestPauseMs: number;
  readonly counters: Readonly<Record<string, number>>;
}

const { name, names, ports, attacker, recorder } = JSON.parse(process.argv[2]!) as VoterOptions;
const { FLOOD_KEY: key } = process.env;
const none = {
  fromAttacker: 0,
  acceptedTwice: 0,
  acceptedForFormerInstance: 0,
  firstAsCopy: 0,
  originalsAfterCopy: 0,
};
let counted = { ...none };
let [lost, failed]: [string[], string[]] = [[], []];
const pauses = monitorEventLoopDelay({ resolution: 10 });
pauses.enable();

/** Datagrams by session and number, whoever delivers them. */
const idOf = ({ session, number }: Header): string =>
  `${Buffer.from(session).toString('latin1')}${number}`;
const accepted = new Set<string>();
const copies = new Set<string>();
let ownSession = 0;
const isAttacker = (from: string): boolean => from.endsWith(`:${attacker}`);
const clock = (): string => new Date().toISOString().slice(11, 23);

const addresses = ports.map((port) => `127.0.0.1:${port}`);
const mirror = createSocket('udp4');
const node = await openTapped(
  { name, bind: addresses[names.indexOf(name)]!, voters: names, seeds: addresses },
  key === undefined ? null : Buffer.from(key, 'base64url'),
  {
    onSend: (datagram, to) => {
      const header = readHeader(datagram);
      if (header !== null) ownSession = shortId(header.session);
      if (!isAttacker(to)) mirror.send(datagram, recorder, '127.0.0.1');
    },
    onArrival: (datagram, from) => {
      if (isAttacker(from)) counted.fromAttacker += 1;
      else if (copies.size > 0) {
        const header = readHeader(datagram);
        if (header !== null && copies.delete(idOf(header))) counted.originalsAfterCopy += 1;
      }
    },
    onAccepted: (datagram, from) => {
      const header = readHeader(datagram);
      if (header === null) return; // not sealed
      const id = idOf(header);
      if (header.to !== ownSession) counted.acceptedForFormerInstance += 1;
      if (accepted.has(id)) counted.acceptedTwice += 1;
      else if (isAttacker(from)) {
        counted.firstAsCopy += 1;
        copies.add(id);
      }
      accepted.add(id);
    },
  },
);
node.on('lost', ({ reason, term }) => lost.push(`${reason} in term ${term} at ${clock()}`));
node.on('member', ({ member }) => {
  if (member.state === 'failed') failed.push(`${member.name} at ${clock()}`);
});
void node.lead('job', () => {});

process.on('message', () => {
  const { name: leader, term } = node.leader('job');
  process.send!({
    ...counted,
    leader,
    term,
    lost,
    failed,
    longestPauseMs: Math.round(pauses.max / 1e6),
    counters: node.metrics(),
  } satisfies VoterReport);
  counted = { ...none };
  [lost, failed] = [[], []];
  pauses.reset();
});
