import { traceOf } from './describe.ts';
import type { Model } from './model.ts';
import { type ElectionStart, begin } from './starts.ts';
import { type World, stepsFrom, take } from './world.ts';

/** @returns Null if something bad happens on the way to the start. */
export function electionModel(start: ElectionStart, mishaps: number): Model | null {
  const beginning = begin(start, mishaps);
  if (beginning === null) return null;
  const { cores, world } = beginning;
  return {
    first: keyOf(world),
    get nodeStates() {
      return cores.states;
    },
    *next(key) {
      const from = worldOf(key);
      for (const step of stepsFrom(cores, from)) {
        const { world: to, finding } = take(cores, from, step);
        yield { key: keyOf(to), finding };
      }
    },
    trace(choices) {
      let at = world;
      const way = choices.map((choice) => {
        const step = stepsFrom(cores, at)[choice]!;
        at = take(cores, at, step).world;
        return step;
      });
      return traceOf(cores, world, way);
    },
  };
}

const keyOf = ({ nodes, sent, late, led, saved, mishaps, stuck, ticksLeft }: World): string =>
  `${nodes.join()};${sent.join()};${late.join()};${led},${saved},${mishaps},${stuck},${ticksLeft}`;

function worldOf(key: string): World {
  const [nodes, sent, late, rest] = key
    .split(';')
    .map((part) => (part === '' ? [] : part.split(',').map(Number)));
  const [led, saved, mishaps, stuck, ticksLeft] = rest as [number, number, number, number, number];
  return { nodes: nodes!, sent: sent!, late: late!, led, saved, mishaps, stuck, ticksLeft };
}
