import type { ElectionMessage, NodeState, VoterState } from '../../src/election/messages.ts';
import { type Cores, NODES } from './cores.ts';
import { PLACES, type Step, take, type World } from './world.ts';

/** One step of a counterexample. */
export interface TraceLine {
  readonly step: string;
  /** What was sent in this step. */
  readonly sent: readonly string[];
  /** The leaders after this step. */
  readonly leaders: readonly string[];
}

/** Takes the steps once more, and describes what happens. */
export function traceOf(cores: Cores, start: World, way: readonly Step[]): readonly TraceLine[] {
  let world = start;
  return way.map((step) => {
    const before = new Set([...world.sent, ...world.late]);
    ({ world } = take(cores, world, step));
    const sent = world.sent.filter((datagram) => !before.has(datagram));
    const leaders = cores.names.flatMap((name, node) => {
      const { leads, term } = cores.summaries[world.nodes[node]!]!;
      return leads ? [`${name} (term ${term})`] : [];
    });
    return {
      step: formatStep(cores, step),
      sent: sent.map((datagram) => formatDatagram(cores, datagram)),
      leaders,
    };
  });
}

function formatStep(cores: Cores, step: Step): string {
  switch (step.do) {
    case 'tick':
      return `a third of a lease passes${formatStuck(step.stuck)}`;
    case 'deliver':
      return `one datagram arrives: ${formatDatagram(cores, step.datagram)}`;
    case 'delay':
      return `one datagram is late: ${formatDatagram(cores, step.datagram)}`;
    case 'exchange':
      return `all datagrams between ${step.nodes.map((node) => NODES[node]).join(' and ')} arrive, and all answers`;
    case 'wake':
      return `${NODES[step.node]} goes on, and reads all that has arrived`;
    case 'restart':
      return `${NODES[step.node]} restarts`;
    case 'damage':
      return `${NODES[step.node]} restarts with ${step.backup === null ? 'an empty' : 'a restored'} state directory`;
    case 'bid':
      return `${NODES[step.node]} bids`;
    case 'save':
      return `${NODES[step.node]} saves a value`;
    case 'delete':
      return `${NODES[step.node]} deletes the value`;
    case 'resign':
      return `${NODES[step.node]} resigns`;
    case 'endJob':
      return `the job of ${NODES[step.node]} ends`;
    case 'change':
    case 'steer':
      return `${NODES[step.node]} changes the voters`;
    case 'stand':
      return `${NODES[step.node]} bids for the right to change the voters`;
    case 'found':
      return `${NODES[step.node]} begins a cluster`;
    case 'meet':
      return `${NODES[step.node]} meets c`;
  }
}

function formatStuck(stuck: number): string {
  const names = (PLACES[stuck] ?? []).map((node) => NODES[node]);
  if (names.length === 0) return '';
  return names.length === 1
    ? `, and ${names[0]} stands still`
    : `, after all datagrams between ${names.join(' and ')} got lost`;
}

function formatDatagram(cores: Cores, datagram: number): string {
  const { from, to, text } = cores.datagrams[datagram]!;
  const message = JSON.parse(text) as ElectionMessage;
  const states =
    message.type === 'packet' || message.type === 'answer' ? message.states.map(formatState) : [];
  return `${NODES[from]} → ${NODES[to]} ${[message.type, ...states].join(', ')}`;
}

function formatState(state: NodeState | VoterState): string {
  const { name, grant, term } = state;
  const given = term > 0 ? `grant ${grant} with term ${term}` : grant > 0 ? `promise ${grant}` : '';
  if (!('role' in state)) return `${name}: ${given || 'no grant'}`;
  const done = state.done > 0 ? `, gives up all grants up to ${state.done}` : '';
  return `${name}: ${state.role}${given === '' ? '' : `, commits ${given}`}${done}`;
}
