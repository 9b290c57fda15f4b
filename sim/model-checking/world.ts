import type { ElectionMessage } from '../../src/election/messages.ts';
import { Cores, Input, NODES, type StepResult } from './cores.ts';

/** A state of the cluster. Nodes and datagrams are indices of the lists in `Cores`. */
export interface World {
  readonly nodes: readonly number[];
  /** Datagrams on their way, in order. */
  readonly sent: readonly number[];
  /** Datagrams that are late: they may arrive at any time, or never. */
  readonly late: readonly number[];
  /** The highest term in which a node has led, and the highest in which a record was saved. */
  readonly led: number;
  readonly saved: number;
  /** How many more things may go wrong. */
  readonly mishaps: number;
  /** The place that is stuck, as an index of `PLACES`; −1: none. */
  readonly stuck: number;
  /** For how many more ticks it may stay stuck. */
  readonly ticksLeft: number;
}

export interface Finding {
  readonly invariant: 'safety.S1' | 'safety.S3' | 'record.D2' | 'restart.R8' | 'resource.R5';
  readonly words: string;
}

/**
 * A third of a lease passes. Then all processes run what is due. All datagrams have arrived before,
 * except at the place that is `stuck`.
 */
export type Step =
  | { readonly do: 'tick'; readonly stuck: number }
  /** One datagram arrives, or becomes late. */
  | { readonly do: 'deliver' | 'delay'; readonly datagram: number }
  /** A node restarts with the state directory of an earlier state, or with an empty one. */
  | { readonly do: 'damage'; readonly node: number; readonly backup: number | null }
  /** All datagrams on their way between two nodes arrive in order, and so do all answers. */
  | {
      readonly do: 'exchange';
      readonly nodes: readonly [number, number];
      /** The answers in which this voter confirms a hold get lost instead. */
      readonly losesHoldsOf?: number;
    }
  /** What the application does on the way to a deletion. */
  | { readonly do: 'bid' | 'save' | 'delete'; readonly node: number }
  | { readonly do: 'restart' | 'wake' | 'resign' | 'endJob' | 'change'; readonly node: number }
  /** What a replica does: it keeps the right to change the voters, uses it, or begins a cluster. */
  | { readonly do: 'stand' | 'steer' | 'found' | 'meet'; readonly node: number };

const PAIRS = [
  [0, 1],
  [0, 2],
  [1, 2],
  [0, 3],
  [1, 3],
  [2, 3],
] as const;
/**
 * What can be stuck: a process that stands still, with its datagrams waiting, or the path between
 * two nodes, on which all datagrams get lost.
 */
export const PLACES: readonly (readonly number[])[] = [[0], [1], [2], [3], ...PAIRS];
/**
 * Ends an exchange in which two nodes never stop answering each other. That would be another bug.
 */
const EXCHANGE_MAX = 200;

function confirmsHold(text: string): boolean {
  const message = JSON.parse(text) as ElectionMessage;
  return message.type === 'answer' && message.states.some(({ term }) => term > 0);
}

/** The steps that are possible in a state. */
export function stepsFrom(cores: Cores, world: World): Step[] {
  const { nodes, sent, late, mishaps } = world;
  const steps: Step[] = [];
  if (sent.length === 0) steps.push({ do: 'tick', stuck: -1 });
  for (const [stuck, place] of PLACES.entries()) {
    if (place.some((node) => node >= nodes.length)) continue;
    if (stuck === world.stuck ? world.ticksLeft === 0 : mishaps === 0) continue;
    const waits = (datagram: number): boolean => {
      const { from, to } = cores.datagrams[datagram]!;
      return place.includes(to) && (place.length === 1 || place.includes(from));
    };
    if (sent.every(waits)) steps.push({ do: 'tick', stuck });
  }
  const links = new Set<number>();
  for (const datagram of sent) {
    const { from, to } = cores.datagrams[datagram]!;
    const link = from * NODES.length + to;
    // Only the first one can arrive. What has reached a process that stood still is read at once.
    if (links.has(link) || to === world.stuck) continue;
    links.add(link);
    steps.push({ do: 'deliver', datagram });
    if (mishaps > 0) steps.push({ do: 'delay', datagram });
  }
  for (const datagram of late) steps.push({ do: 'deliver', datagram });
  for (const pair of PAIRS) {
    const isSending = pair.some((from, i) => links.has(from * NODES.length + pair[1 - i]!));
    const isStuck = pair.some((node) => node === world.stuck);
    if (isSending && !isStuck) steps.push({ do: 'exchange', nodes: pair });
  }
  if (sent.some((datagram) => cores.datagrams[datagram]!.to === world.stuck))
    steps.push({ do: 'wake', node: world.stuck });
  for (const [node, state] of nodes.entries()) {
    if (node === world.stuck) continue;
    const { leads, isStopping } = cores.summaries[state]!;
    if (mishaps > 0) steps.push({ do: 'restart', node });
    if (isStopping) steps.push({ do: 'endJob', node });
    else if (leads && mishaps > 0) steps.push({ do: 'resign', node });
  }
  return steps;
}

/**
 * Takes a step. After each transition of a node, it checks that there are never two leaders
 * (safety.S1), that terms rise (safety.S3), that a new leader finds the last saved record
 * or is told that it may be lost (record.D2), that no intact state directory counts as lost
 * (restart.R8), and that no node throws (resource.R5).
 */
export function take(
  cores: Cores,
  before: World,
  step: Step,
): { readonly world: World; readonly finding: Finding | null } {
  let { led, saved, mishaps, stuck, ticksLeft } = before;
  let [nodes, sent, late] = [[...before.nodes], [...before.sent], [...before.late]];
  const isAnyLate = late.length > 0;
  let finding: Finding | null = null;
  const become = (at: number, run: () => StepResult): void => {
    let outcome: StepResult;
    try {
      outcome = run();
    } catch (error) {
      finding ??= { invariant: 'resource.R5', words: `${NODES[at]} throws: ${String(error)}` };
      return;
    }
    nodes[at] = outcome.node;
    sent.push(...outcome.sent);
    if (outcome.isFalseAlarm)
      finding ??= {
        invariant: 'restart.R8',
        words: `${NODES[at]} takes its intact state for lost`,
      };
    for (const { term, found } of outcome.elected) {
      if (term <= led)
        finding ??= {
          invariant: 'safety.S3',
          words: `${NODES[at]} leads with term ${term} after a leader with term ${led}`,
        };
      if (found < saved)
        finding ??= {
          invariant: 'record.D2',
          words: `${NODES[at]} does not find the record that the leader with term ${saved} has saved`,
        };
      led = Math.max(led, term);
    }
    const summaries = nodes.map((node) => cores.summaries[node]!);
    saved = Math.max(saved, summaries[at]!.saved);
    const leaders = cores.names.filter((_, node) => summaries[node]!.leads);
    if (leaders.length > 1)
      finding ??= {
        invariant: 'safety.S1',
        words: `${leaders.join(' and ')} lead at the same moment`,
      };
  };
  const isBetween = (datagram: number, pair: readonly number[]): boolean => {
    const { from, to } = cores.datagrams[datagram]!;
    return pair.includes(from) && pair.includes(to);
  };
  const deliver = (datagram: number): void =>
    become(cores.datagrams[datagram]!.to, () =>
      cores.step(nodes[cores.datagrams[datagram]!.to]!, datagram, late.length > 0),
    );
  switch (step.do) {
    case 'tick':
      if (step.stuck === stuck) ticksLeft -= 1;
      else [stuck, ticksLeft] = [step.stuck, cores.sessionTicks - 1];
      if (stuck < 0) ticksLeft = 0;
      else if (stuck !== before.stuck) mishaps -= 1;
      if (PLACES[stuck]?.length === 2) sent = [];
      for (const at of nodes.keys()) become(at, () => cores.step(nodes[at]!, Input.age, isAnyLate));
      for (const at of nodes.keys())
        if (PLACES[stuck]?.join() !== `${at}`)
          become(at, () => cores.step(nodes[at]!, Input.run, isAnyLate));
      break;
    case 'deliver': {
      const [from, at] = [late, sent].map((list) => list.indexOf(step.datagram));
      if (from! >= 0) late.splice(from!, 1);
      else sent.splice(at!, 1);
      deliver(step.datagram);
      break;
    }
    case 'delay':
      mishaps -= 1;
      late.push(...sent.splice(sent.indexOf(step.datagram), 1));
      break;
    case 'exchange':
      for (let count = 0; count < EXCHANGE_MAX; count += 1) {
        const at = sent.findIndex((datagram) => isBetween(datagram, step.nodes));
        if (at < 0) break;
        const datagram = sent.splice(at, 1)[0]!;
        const { from, text } = cores.datagrams[datagram]!;
        if (from !== step.losesHoldsOf || !confirmsHold(text)) deliver(datagram);
      }
      break;
    case 'wake': {
      const inbox = sent.filter((datagram) => cores.datagrams[datagram]!.to === step.node);
      sent = sent.filter((datagram) => !inbox.includes(datagram));
      [stuck, ticksLeft] = [-1, 0];
      for (const datagram of inbox) deliver(datagram);
      break;
    }
    case 'damage':
    case 'restart': {
      mishaps -= 1;
      const boot = 1 + Math.max(...nodes.map((node) => cores.summaries[node]!.boot));
      become(step.node, () =>
        step.do === 'damage'
          ? cores.startFrom(step.backup, step.node, boot)
          : cores.restart(nodes[step.node]!, boot),
      );
      break;
    }
    default: {
      if (step.do === 'resign') mishaps -= 1;
      const { node } = step;
      const input = Input[step.do];
      become(node, () => cores.step(nodes[node]!, input, isAnyLate));
    }
  }
  if (step.do === 'tick') {
    const renumbered = cores.renumber(nodes, sent, late);
    nodes = renumbered.nodes;
    [sent, late] = renumbered.onTheirWay as [number[], number[]];
  }
  const linkOf = (datagram: number): number => {
    const { from, to } = cores.datagrams[datagram]!;
    return from * NODES.length + to;
  };
  // Only the order on each link matters.
  sent.sort((a, b) => linkOf(a) - linkOf(b));
  late.sort((a, b) => a - b);
  return { world: { nodes, sent, late, led, saved, mishaps, stuck, ticksLeft }, finding };
}
