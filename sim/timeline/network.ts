import { majorityOf } from '../../src/common/majority.ts';
import type { Fault, Timeline, TimelineNode } from '../../src/admin/page/timeline.ts';
import { endOf } from './failovers.ts';

/** What the faults in force do to one direction of a link. */
export interface Harm {
  readonly isDown: boolean;
  readonly delayMs: number;
  /** The share of datagrams that are lost, from 0 to 1. */
  readonly loss: number;
}

const SOUND: Harm = { isDown: false, delayMs: 0, loss: 0 };

export const isCutBy = ({ links }: Fault, from: string, to: string): boolean =>
  links?.some((link) => link.from.includes(from) && link.to.includes(to)) === true;

/** The links of a cluster under some faults. */
export class NetworkState {
  readonly #nodes: readonly TimelineNode[];
  readonly #faults: readonly Fault[];
  /** By sender and receiver. */
  readonly #harms = new Map<string, Map<string, Harm>>();

  constructor(nodes: readonly TimelineNode[], faults: readonly Fault[]) {
    this.#nodes = nodes;
    this.#faults = faults;
    for (const fault of faults)
      for (const { from, to } of fault.links ?? [])
        for (const sender of from) for (const receiver of to) this.#add(sender, receiver, fault);
  }

  harmOf(from: string, to: string): Harm {
    return this.#harms.get(from)?.get(to) ?? SOUND;
  }

  /**
   * The running nodes that broken links leave without a quorum. Where there are no voters, or a cut
   * does not list its links, these are the nodes that the cut names.
   */
  get cutOff(): readonly string[] {
    const voters = this.#nodes.flatMap(({ name, isVoter }) => (isVoter ? name : []));
    const named = this.#faults
      .filter(({ kind, links }) => kind === 'cut' && (voters.length === 0 || links === undefined))
      .flatMap(({ nodes }) => nodes);
    const down = this.#faults.flatMap(({ kind, nodes }) => (kind === 'down' ? nodes : []));
    const running = voters.filter((voter) => !down.includes(voter));
    const lacksQuorum = (name: string): boolean => {
      const reached = running.filter(
        (voter) => !this.harmOf(name, voter).isDown && !this.harmOf(voter, name).isDown,
      );
      return reached.length < Math.min(running.length, majorityOf(voters.length));
    };
    return this.#nodes
      .map(({ name }) => name)
      .filter((name) => named.includes(name) || (!down.includes(name) && lacksQuorum(name)));
  }

  /** Faults of one link act one after the other, as two bad hops do. */
  #add(from: string, to: string, { kind, delayMs = 0, loss = 0 }: Fault): void {
    const before = this.harmOf(from, to);
    const harms = this.#harms.getOrInsert(from, new Map<string, Harm>());
    harms.set(to, {
      isDown: before.isDown || kind === 'cut' || loss >= 1,
      delayMs: before.delayMs + delayMs,
      loss: before.loss + loss - before.loss * loss,
    });
  }
}

/** The times in which each node was cut off, as faults of that node alone. */
export function cutOffSpans({ nodes, faults }: Pick<Timeline, 'nodes' | 'faults'>): Fault[] {
  const breaks = ({ kind, loss = 0 }: Fault): boolean => kind === 'cut' || loss >= 1;
  const relevant = faults.filter((fault) => breaks(fault) || fault.kind === 'down');
  if (!relevant.some(breaks)) return [];
  const hasVoters = nodes.some(({ isVoter }) => isVoter);
  const edges = [...new Set(relevant.flatMap((fault) => [fault.fromMs, endOf(fault)]))];
  const spans: Fault[] = [];
  /** The place in `spans` of each node that is cut off now. */
  const open = new Map<string, number>();
  let inForce: Fault[] = [];
  let next = 0;
  for (const atMs of edges.filter(Number.isFinite).sort((a, b) => a - b)) {
    while (next < relevant.length && relevant[next]!.fromMs <= atMs)
      inForce.push(relevant[next++]!);
    inForce = inForce.filter((fault) => endOf(fault) > atMs);
    const { cutOff } = new NetworkState(nodes, inForce);
    for (const [name, place] of open) {
      if (cutOff.includes(name)) continue;
      spans[place] = { ...spans[place]!, toMs: atMs };
      open.delete(name);
    }
    for (const name of cutOff.filter((one) => !open.has(one))) {
      const text = `${name} is cut off${hasVoters ? ': it reaches no quorum' : ''}`;
      open.set(
        name,
        spans.push({ kind: 'cut', nodes: [name], text, fromMs: atMs, toMs: null }) - 1,
      );
    }
  }
  return spans;
}
