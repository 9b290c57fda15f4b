import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import type { RealWait, RealWaits } from '../app/real-wait.ts';

/** The parts of a timer of Node.js that are read here. Other resources have none of them. */
interface Timer {
  readonly _destroyed?: boolean;
  readonly _idleTimeout?: number;
  hasRef?(): boolean;
  unref?(): void;
}

type Listener = (wait: RealWait) => void;

const TIMERS = new Set(['Timeout', 'Immediate']);
/** Requests that no logger makes. A job that waits for any other one is found because it hangs. */
const REQUESTS =
  /^(FSREQPROMISE|GETADDRINFOREQWRAP|QUERYWRAP|TCPCONNECTWRAP|PIPECONNECTWRAP|HTTPCLIENTREQUEST|PROCESSWRAP)$/;

/** Turns of the microtask queue at one moment, after which a job is taken to be in a busy loop. */
const TURNS_MOST = 200_000;
/** Turns to wait in a runtime that has no hooks for promises. */
const TURNS_BLIND = 64;

/** It never lets the event loop turn, so nothing real can complete and make two runs differ. */
export class HookedWaits implements RealWaits {
  readonly #listener = new AsyncLocalStorage<Listener>();
  #callbacks = 0;
  readonly #hook = createHook({
    before: () => void (this.#callbacks += 1),
    init: (_, type, __, resource) => {
      if (type === 'PROMISE' || !(TIMERS.has(type) || REQUESTS.test(type))) return;
      const timer = resource as Timer;
      this.#listener.getStore()?.({
        kind: TIMERS.has(type) ? 'timer' : 'I/O',
        place: placeOfCaller(),
        afterMs: timer._idleTimeout ?? 0,
        isPending: () => timer._destroyed !== true,
        hasRef: () => timer.hasRef?.() ?? true,
        unref: () => timer.unref?.(),
      });
    },
  }).enable();

  watch<T>(listener: Listener, job: () => T): T {
    return this.#listener.run(listener, job);
  }

  get listener(): Listener | undefined {
    return this.#listener.getStore();
  }

  async settle(): Promise<boolean> {
    for (let turns = 1; turns < TURNS_MOST; turns += 1) {
      const before = this.#callbacks;
      await Promise.resolve();
      const ran = this.#callbacks - before;
      // One callback is this function's own.
      if (ran === 1 || (ran === 0 && turns >= TURNS_BLIND)) return true;
    }
    return false;
  }

  close(): void {
    this.#hook.disable();
    this.#listener.disable();
  }
}

function placeOfCaller(): string | null {
  const limit = Error.stackTraceLimit;
  Reflect.set(Error, 'stackTraceLimit', 30); // does nothing if the host has frozen `Error`
  const { stack = '' } = new Error();
  Reflect.set(Error, 'stackTraceLimit', limit);
  const frames = stack.split('\n').slice(1);
  // The frames above those of Node.js are this file's own.
  const below = frames.slice(frames.findIndex((frame) => frame.includes('node:')));
  const places = below
    .filter((frame) => !/node:|node_modules/.test(frame))
    .map((frame) => /([^/\\( ]+:[0-9]+):[0-9]+\)?$/.exec(frame)?.[1]);
  return places.find((place) => place !== undefined) ?? null;
}
