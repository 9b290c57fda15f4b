import { obey } from '../../support/obey.ts';
import { WATCH } from './loop-watch.ts';

// The least that any library must do when leases end: abort each signal, with a reason of its own.
const controllers: AbortController[] = [];
Error.stackTraceLimit = 0;

const orders = {
  ...WATCH,
  hold(count: number): void {
    for (let i = 0; i < count; i += 1) {
      const controller = new AbortController();
      controllers.push(controller);
      void new Promise((end) => controller.signal.addEventListener('abort', end));
    }
  },
  lose: (): void => controllers.forEach((one, i) => one.abort(new Error(`job-${i} was lost`))),
};

export type Orders = typeof orders;
obey(orders);
