import { ALL_STARTS, type StartName } from './all-starts.ts';
import type { TraceLine } from './describe.ts';
import { electionModel } from './election-model.ts';
import { FoundingModel } from './founding/founding-model.ts';
import type { Model } from './model.ts';
import type { ElectionStart } from './starts.ts';
import type { Finding } from './world.ts';

export interface Bounds {
  /** How many things may go wrong on one path. */
  readonly mishaps: number;
  /** The highest number of steps from the start. */
  readonly depth: number;
  readonly budgetMs: number;
}

export interface Exploration {
  readonly start: StartName;
  /** False if something bad happens before the start is reached, as it may with a planted bug. */
  readonly isReached: boolean;
  readonly states: number;
  readonly transitions: number;
  /** Everything that can happen within this many steps was tried. */
  readonly depth: number;
  /** Whether nothing is left to try, at any depth. */
  readonly isAll: boolean;
  /** The number of different states of single nodes. */
  readonly nodeStates: number;
  readonly seconds: number;
  /** One of the shortest ways to something bad. */
  readonly counterexample:
    (Finding & { readonly steps: number; readonly trace: readonly TraceLine[] }) | null;
}

/** More states do not fit into a heap of 4 GB. */
const STATES_MAX = 8_000_000;
const TELL_EVERY_MS = 100;

/**
 * Tries every order of events from one start, breadth first.
 *
 * @param goesOn Called now and then with the number of states, and of steps that were tried
 *   completely. Returns false to stop.
 */
export function explore(
  start: StartName,
  bounds: Bounds,
  goesOn: (states: number, depth: number) => boolean,
  model = modelOf(start, bounds.mishaps),
): Exploration {
  const beganMs = performance.now();
  const found = { start, isReached: model !== null, states: 0, transitions: 0, depth: 0 };
  if (model === null)
    return { ...found, isAll: false, nodeStates: 0, seconds: 0, counterexample: null };
  const seen = new Set([model.first]);
  const keys = [...seen];
  /** For each state, the one from which it was first reached, and the index of that step. */
  const parents = [-1];
  const choices = [0];
  let counterexample: Exploration['counterexample'] = null;

  const wayTo = (state: number): number[] => {
    const way: number[] = [];
    for (let at = state; parents[at]! >= 0; at = parents[at]!) way.unshift(choices[at]!);
    return way;
  };
  const expand = (state: number): void => {
    let choice = -1;
    for (const { key, finding } of model.next(keys[state]!)) {
      choice += 1;
      found.transitions += 1;
      if (finding !== null) {
        const way = [...wayTo(state), choice];
        counterexample = { ...finding, steps: way.length, trace: model.trace(way) };
        return;
      }
      if (seen.has(key)) continue;
      seen.add(key);
      keys.push(key);
      parents.push(state);
      choices.push(choice);
    }
  };

  let isStopped = false;
  let toldMs = beganMs;
  let levelEnd = 1;
  for (let state = 0; state < keys.length && found.depth < bounds.depth; state += 1) {
    const nowMs = performance.now();
    if (nowMs >= toldMs + TELL_EVERY_MS) {
      toldMs = nowMs;
      isStopped =
        nowMs - beganMs > bounds.budgetMs ||
        keys.length > STATES_MAX ||
        !goesOn(keys.length, found.depth);
    }
    if (isStopped) break;
    expand(state);
    if (counterexample !== null) break;
    if (state + 1 < levelEnd) continue;
    found.depth += 1;
    levelEnd = keys.length;
  }
  const isAll = !isStopped && counterexample === null && found.depth < bounds.depth;
  const seconds = (performance.now() - beganMs) / 1_000;
  return {
    ...found,
    states: keys.length,
    isAll,
    nodeStates: model.nodeStates,
    seconds,
    counterexample,
  };
}

function modelOf(name: StartName, mishaps: number): Model | null {
  const start = ALL_STARTS[name];
  return 'actors' in start
    ? new FoundingModel(start, mishaps)
    : electionModel(name as ElectionStart, mishaps);
}
