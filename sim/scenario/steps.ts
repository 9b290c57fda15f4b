import type { VotersChange } from '../../src/election/reconfiguration/configuration.ts';
import type { Degradation } from '../kernel/degraded-links.ts';
import type { Cut, Step, Target } from '../plan/plan.ts';
import { STEP_FIELDS, ppm, toPlan, us } from './fields.ts';
import type { NodeNames } from './node-names.ts';
import type { StepIn } from './step-schema.ts';

/* Turns the steps of a scenario file into those of its plan. */

export type StepOf<Name extends StepIn['do']> = Extract<StepIn, { do: Name }>;

/** One step for each time at which it happens, and for each node of a group that it acts on. */
export function stepsOf(s: StepIn, calmUs: number, names: NodeNames): Step[] {
  const actions = actionsOf(s, calmUs, names);
  return timesOf(s, calmUs).flatMap((time) =>
    actions.map((action) => ({ ...time, ...action }) as Step),
  );
}

function timesOf(
  { at = '0us', after, every, until }: StepIn,
  calmUs: number,
): Pick<Step, 'atUs' | 'when'>[] {
  if (after !== undefined)
    return [{ atUs: 0, when: { event: after.event, nth: after.nth, delayUs: us(after.delay) } }];
  if (every === undefined) return [{ atUs: us(at) }];
  const untilUs = until === undefined ? calmUs : us(until);
  const times = [];
  for (let atUs = us(at); atUs < untilUs; atUs += us(every)) times.push({ atUs });
  return times;
}

export const degradationOf = ({ delay = '0us', loss = '0%' }: StepOf<'degrade'>): Degradation => ({
  delayUs: us(delay),
  lossPpm: ppm(loss),
});

type NetworkStep = StepOf<'partition' | 'isolate' | 'cut' | 'cut-links' | 'degrade'>;

export const isOfLinks = (s: StepIn): s is NetworkStep =>
  ['partition', 'isolate', 'cut', 'cut-links', 'degrade'].includes(s.do);

function actionsOf(s: StepIn, calmUs: number, names: NodeNames): object[] {
  if (isOfLinks(s))
    return [
      {
        do: 'cut',
        cut: cutOf(s, names),
        ...(s.for === undefined ? { forUs: calmUs, isOpen: true } : { forUs: us(s.for) }),
        ...(s.do === 'degrade'
          ? { kind: 'slow', degradation: degradationOf(s) }
          : { kind: s.kind }),
      },
    ];
  const action = actionOf(s, names);
  return 'node' in s ? names.targetsOf(s.node).map((node) => ({ ...action, node })) : [action];
}

function cutOf(s: NetworkStep, names: NodeNames): Cut {
  switch (s.do) {
    case 'partition':
      return {
        partition: names.sidesOf(s.sides).filter((side) => side.length > 0),
        oneWay: s.oneWay,
      };
    case 'cut':
      return { sides: names.sidesOf(s.sides), oneWay: s.oneWay };
    case 'cut-links':
      return { links: s.links.flatMap((ends) => linksOf(ends, names)) };
    case 'degrade': {
      const sides = names.sidesOf([s.node, s.peer ?? 'rest']);
      return {
        sides: s.direction === 'in' ? sides.reverse() : sides,
        oneWay: s.direction !== 'both',
      };
    }
    case 'isolate': {
      const oneWay = s.oneWay === true ? 'mute' : s.oneWay || 'no';
      if (!names.isGroup(s.node))
        return { isolate: names.targetsOf(s.node)[0]!, company: s.company, oneWay };
      const sides = names.sidesOf([s.node, 'rest']);
      return { sides: oneWay === 'deaf' ? sides.reverse() : sides, oneWay: oneWay !== 'no' };
    }
  }
}

function linksOf([from, to]: readonly [string, string], names: NodeNames): [Target, Target][] {
  const links = names
    .targetsOf(from)
    .flatMap((a) => names.targetsOf(to).map((b): [Target, Target] => [a, b]));
  return names.isGroup(from) || names.isGroup(to) ? links.filter(([a, b]) => a !== b) : links;
}

/** All of the step but its time and its node. */
function actionOf(s: Exclude<StepIn, NetworkStep>, names: NodeNames): object {
  switch (s.do) {
    case 'kill':
      return s.for === undefined
        ? { do: 'crash' }
        : { do: 'restart', downUs: us(s.for), newAddress: false };
    case 'block':
      return { do: 'pause', forUs: us(s.for), wakeFirst: 'timers', why: 'blocked' };
    case 'resign':
      return { do: 'resign', election: s.election, reason: 'released', to: null };
    case 'handover': {
      const handover = { do: 'resign', election: s.election, reason: 'handover', to: null };
      if (s.to === null) return handover;
      return names.isGroup(s.to)
        ? { ...handover, toGroup: s.to }
        : { ...handover, to: names.targetsOf(s.to)[0] };
    }
    case 'voters':
      return { do: 'voters', change: changeOf(s, names) };
    default:
      return { do: s.do, ...toPlan(STEP_FIELDS, s) };
  }
}

function changeOf(
  { change: { add, remove, replace } }: StepOf<'voters'>,
  names: NodeNames,
): VotersChange {
  const members = (list: readonly string[]): string[] =>
    list.flatMap((one) => names.membersOf(one));
  const successors = members(Object.values(replace ?? {}));
  const pairs = members(Object.keys(replace ?? {})).map(
    (name, i) => [name, successors[i]!] as const,
  );
  return {
    ...(add && { add: members(add) }),
    ...(remove && { remove: members(remove) }),
    ...(replace && { replace: Object.fromEntries(pairs) }),
  };
}
