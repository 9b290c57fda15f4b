import type { Introspection } from '../../node/introspection.ts';

// Simulated nodes use this file too, and the simulator imports no module of Node.js.
const { AsyncLocalStorage } = process.getBuiltinModule('node:async_hooks');
const { getEventListeners } = process.getBuiltinModule('node:events');

/*
 * `AbortSignal.any` adds no listener and calls no getter, so its use shows only in the symbols
 * under which Node.js keeps a signal's state.
 */

const INSPECT = Symbol.for('nodejs.util.inspect.custom');

const symbolOf = (signal: AbortSignal, name: string): symbol | undefined =>
  Object.getOwnPropertySymbols(signal).find(({ description }) => description === name);

function abortAndWatch(controller: AbortController, reason: unknown, onNoticed: () => void): void {
  const { signal } = controller;
  const dependants = symbolOf(signal, 'kDependantSignals');
  const hasDependants = dependants !== undefined && Reflect.get(signal, dependants) !== undefined;
  const isHeard = hasDependants || getEventListeners(signal, 'abort').length > 0;
  if (isHeard) onNoticed();
  controller.abort(reason);
  if (isHeard) return;
  for (const key of [symbolOf(signal, 'kAborted'), symbolOf(signal, 'kReason')]) {
    if (key === undefined) continue;
    const value: unknown = Reflect.get(signal, key);
    const get = (): unknown => {
      onNoticed();
      return value;
    };
    Reflect.defineProperty(signal, key, { get, enumerable: false });
  }
  // Node's own inspect function would read the state, but logging a signal must not count as using
  // it.
  const value = (): string => 'AbortSignal { aborted: true }';
  Reflect.defineProperty(signal, INSPECT, { value, configurable: true });
}

/**
 * Checks that each way of using a signal is detected, because Node.js does not guarantee those
 * symbols.
 */
function seesEachUse(): boolean {
  type Use = (signal: AbortSignal) => unknown;
  const nothing: Use = () => {};
  const combine: Use = (signal) => AbortSignal.any([signal]);
  const isNoticed = (before: Use, after: Use): boolean => {
    const controller = new AbortController();
    let hasNoticed = false;
    before(controller.signal);
    abortAndWatch(controller, null, () => (hasNoticed = true));
    after(controller.signal);
    return hasNoticed;
  };
  const reads: Use[] = [combine, ({ aborted }) => aborted, ({ reason }) => reason];
  try {
    return isNoticed(combine, nothing) && reads.every((read) => isNoticed(nothing, read));
  } catch {
    return false; // a test environment has replaced `AbortController`
  }
}

let isWatchable: boolean | undefined;

export const introspection: Introspection = {
  context: new AsyncLocalStorage(),
  abort(controller, reason, onNoticed): void {
    if (controller.signal.aborted) return;
    if ((isWatchable ??= seesEachUse())) return abortAndWatch(controller, reason, onNoticed);
    // Uses cannot be detected, so assume one. The guarantee allows a repeated run, but not a lost
    // one.
    onNoticed();
    controller.abort(reason);
  },
};
