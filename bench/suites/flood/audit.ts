import { readFileSync } from 'node:fs';
import type { ClusterNode, NodeOptions } from '../../../src/index.ts';
import { readHeader, shortId } from '../../../src/transport/sealing/seal.ts';
import { openTapped } from './tapped-node.ts';

/** Counts of the datagrams that a node has accepted. */
export interface Accepted {
  twice: number;
  forFormerInstance: number;
  /** From the attacker, before or without the original. */
  asCopy: number;
}

/** Opens a node with a key, and counts what it accepts that it should not, or from that port. */
export async function openAudited(
  { keyFile, ...options }: NodeOptions,
  attacker: number,
): Promise<{ node: ClusterNode; accepted: Accepted }> {
  const accepted: Accepted = { twice: 0, forFormerInstance: 0, asCopy: 0 };
  const seen = new Set<string>();
  let ownSession = 0;
  const node = await openTapped(options, Buffer.from(readFileSync(keyFile!, 'utf8'), 'base64url'), {
    onSend: (datagram) => {
      ownSession = shortId(readHeader(datagram)!.session);
    },
    onAccepted: (datagram, from) => {
      const { session, number, to } = readHeader(datagram)!;
      const id = `${Buffer.from(session).toString('latin1')}${number}`;
      if (to !== ownSession) accepted.forFormerInstance += 1;
      if (seen.has(id)) accepted.twice += 1;
      else if (from.endsWith(`:${attacker}`)) accepted.asCopy += 1;
      seen.add(id);
    },
  });
  return { node, accepted };
}
