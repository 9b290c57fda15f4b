import type { Election } from '../../src/election/election.ts';
import type { ElectionMessage, NodeState, VoterState } from '../../src/election/messages.ts';
import type { Link } from '../../src/election/session/link.ts';

/**
 * The datagrams of a session have numbers that grow for ever. Only the differences matter to the
 * cores. So the explorer lowers all numbers of one direction together, and states that differ only
 * in how many datagrams there were before are one state.
 */

/** After that, the latest datagram of each direction has this number. */
const LATEST = 40;
/** A datagram that is further behind the latest is dropped (link.K3). */
const SPAN = 32;

/** One direction of a session: its id, positive from the node to the voter, negative back. */
type Direction = number;

/** How one end of a session numbers the datagrams. */
export interface End {
  readonly sends: Direction;
  readonly receives: Direction;
  readonly sent: number;
  readonly received: number;
  /** The first one sent whose fate it still wants to know. */
  readonly openFrom: number;
}

/** How the numbers of one direction are lowered. */
export interface Shift {
  /** Subtracted from each number. */
  readonly by: number;
  /** The first one that still matters to a node. */
  readonly from: number;
  /** Earlier datagrams would be dropped if they arrived. */
  readonly readFrom: number;
}

const UNCHANGED: Shift = { by: 0, from: -Infinity, readFrom: -Infinity };

type AnyLink = Link<NodeState> | Link<VoterState>;

function linksOf(election: Election): (readonly [sends: Direction, link: AnyLink])[] {
  const { sessions, voter } = election.snapshot();
  const links: (readonly [Direction, AnyLink])[] = [];
  for (const session of sessions.snapshot().sessions.values()) {
    const { id, link } = session.snapshot();
    if (link !== null) links.push([id, link]);
  }
  for (const [id, { link }] of voter.snapshot().voter.snapshot().sessions) links.push([-id, link]);
  return links;
}

export const endsOf = (election: Election): readonly End[] =>
  linksOf(election).map(([sends, link]) => {
    const { number, received, flights } = link.snapshot();
    const openFrom = flights[0]?.number ?? number + 1;
    return { sends, receives: -sends, sent: number, received, openFrom };
  });

/** The direction of a datagram in a session; null: it belongs to none. */
function directionOf(message: ElectionMessage): Direction | null {
  if (message.type === 'packet') return message.id;
  return message.type === 'answer' ? -message.id : null;
}

export function shiftsOf(
  ends: readonly End[],
  onTheirWay: readonly ElectionMessage[],
): ReadonlyMap<Direction, Shift> {
  const others = new Map(ends.map((end) => [end.receives, end]));
  const shifts = new Map<Direction, Shift>();
  for (const { sends, receives, sent, received, openFrom } of ends) {
    const other = others.get(sends);
    // The voter's end may not exist yet. Then it will count from 0.
    if (other === undefined && sends > 0 && received === 0) {
      shifts.set(sends, UNCHANGED).set(receives, UNCHANGED);
      continue;
    }
    const from = Math.min(openFrom, (other?.received ?? sent) + 1);
    shifts.set(sends, { by: sent - LATEST, from, readFrom: sent - SPAN });
    if (other === undefined)
      shifts.set(receives, {
        by: received - LATEST,
        from: received + 1,
        readFrom: received - SPAN,
      });
  }
  for (const message of onTheirWay) {
    const direction = directionOf(message);
    if (direction === null) continue;
    const { number } = message as Extract<ElectionMessage, { readonly number: number }>;
    const shift = shifts.get(direction) ?? { ...UNCHANGED, by: number - 1, from: number };
    shifts.set(direction, { ...shift, from: Math.min(shift.from, number) });
  }
  return shifts;
}

/** Marks those before the first that still matters as received. */
const beforeOf = (received: number, before: number, { from }: Shift): number =>
  received - from >= 32 ? before : before | (-1 << Math.max(received - from, 0));

const moved = <Value>(
  map: Map<number, Value>,
  { by }: Shift,
  from: number,
): readonly (readonly [number, Value])[] =>
  [...map].filter(([number]) => number >= from).map(([number, value]) => [number - by, value]);

const refill = <Value>(
  map: Map<number, Value>,
  entries: readonly (readonly [number, Value])[],
): void => {
  map.clear();
  for (const [number, value] of entries) map.set(number, value);
};

/** Removes what a node would look up only for a datagram that was overtaken. */
export function forgetNames(election: Election): void {
  for (const [, link] of linksOf(election)) link.snapshot().taken.clear();
}

/** Lowers the numbers in a core. */
export function renumber(election: Election, shifts: ReadonlyMap<Direction, Shift>): void {
  for (const [sends, link] of linksOf(election)) {
    const [out, back] = [shifts.get(sends)!, shifts.get(-sends)!];
    const snapshot = link.snapshot();
    const { number, received, before, flights, carrier, taken } = snapshot;
    link.restore({
      ...snapshot,
      number: number - out.by,
      received: received - back.by,
      before: beforeOf(received, before, back) | 0,
    });
    flights.forEach((flight, at) => (flights[at] = { ...flight, number: flight.number - out.by }));
    for (const [name, carried] of carrier) carrier.set(name, carried - out.by);
    refill(taken, moved(taken, back, back.from));
  }
}

/** Lowers the numbers in a datagram. Returns null if it is too late for anybody to read it. */
export function renumbered(
  message: ElectionMessage,
  shifts: ReadonlyMap<Direction, Shift>,
): ElectionMessage | null {
  if (message.type !== 'packet' && message.type !== 'answer') return message;
  const direction = directionOf(message)!;
  const out = shifts.get(direction)!;
  const back = shifts.get(-direction) ?? { ...UNCHANGED, by: message.received, from: Infinity };
  if (message.number < out.readFrom) return null;
  return {
    ...message,
    number: message.number - out.by,
    received: message.received - back.by,
    before: beforeOf(message.received, message.before, back) >>> 0,
  };
}
