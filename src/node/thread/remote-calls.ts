import { BellwetherError } from '../../common/errors.ts';
import {
  BLOCKING,
  type BlockingCalls,
  COMMANDS,
  type NodeCalls,
  type NodeCommands,
  type NodeRequests,
  REQUESTS,
} from '../backend.ts';
import { signal as signalRule } from '../options/arguments.ts';
import { onAbort } from '../waiting.ts';
import { type ApplicationChannel, type CallResult, call, unpackError } from './messages.ts';
import { RequestWindow } from './request-window.ts';

interface Pending {
  settle(result: CallResult): void;
  /** Lets another node answer. */
  redirect(node: StandIn): void;
}

type StandIn = BlockingCalls & NodeRequests;

/**
 * The event loop may block right after these commands, which decide what that block costs. Others
 * share a message with whatever follows them.
 */
const URGENT: readonly (keyof NodeCommands)[] = ['setBlockRule', 'jobEnded', 'wantNotices'];

const namesOf = <M extends string>(table: Record<M, unknown>): M[] => Object.keys(table) as M[];

const isSignal = (value: unknown): value is AbortSignal =>
  typeof value === 'object' && signalRule(value) === null;

/** The calls about a tenure begin with its name and its term. */
const tenureOf = ([name, term]: readonly unknown[]): string | null =>
  typeof term === 'number' ? `${name as string}@${term}` : null;

/** Turns calls into messages to the node, and its answers into results. */
export class RemoteCalls {
  readonly calls: NodeCalls;
  readonly #channel: ApplicationChannel;
  readonly #pending = new Map<number, Pending>();
  readonly #windows = new Map<keyof NodeRequests, RequestWindow>();
  readonly #saves: RequestWindow;
  readonly #onGone: () => void;
  #requests = 0;
  /** Answers all calls once the node has stopped. */
  #standIn: StandIn | null = null;

  /** @param onGone Called when a call finds that the thread has ended. It must call `stop`. */
  constructor(channel: ApplicationChannel, onGone: () => void) {
    this.#channel = channel;
    this.#onGone = onGone;
    this.#saves = this.#windowOf('save');
    const methods = <M extends string>(
      table: Record<M, unknown>,
      forward: (method: M, args: unknown[]) => unknown,
    ): [M, unknown][] =>
      namesOf(table).map((name) => [name, (...args: unknown[]) => forward(name, args)]);
    this.calls = Object.fromEntries([
      ...methods(COMMANDS, (method, args) => {
        if (this.#standIn !== null) return;
        this.#sendHeldSave(args);
        channel.send(['command', method, args], !URGENT.includes(method));
      }),
      ...methods(BLOCKING, (method, args) => this.#ask(method, args)),
      ...methods(REQUESTS, (method, args) => this.#request(method, args)),
    ]) as unknown as NodeCalls;
  }

  settle(id: number, result: CallResult): void {
    this.#pending.get(id)?.settle(result);
  }

  /** From now on, `standIn` answers. */
  stop(standIn: StandIn): void {
    this.#standIn = standIn;
  }

  /** Call this after `stop`, when no more answers can come. */
  end(): void {
    for (const pending of this.#pending.values()) pending.redirect(this.#standIn!);
  }

  #ask(method: keyof BlockingCalls, args: unknown[]): unknown {
    if (this.#standIn !== null) return call(this.#standIn, method, args);
    const answer = this.#channel.ask(['view', method, args]);
    if (answer === 'silent')
      throw new BellwetherError('ERR_CLOSED', "the node's thread does not answer");
    if (answer === 'gone') {
      this.#onGone();
      return call(this.#standIn!, method, args);
    }
    if (answer[0] === 'error') throw unpackError(answer[1]);
    return answer[1];
  }

  #request(method: keyof NodeRequests, args: unknown[]): Promise<unknown> {
    if (method !== 'save') this.#sendHeldSave(args);
    const window = this.#windowOf(method);
    const signal = window.isFull ? args.find(isSignal) : undefined;
    if (!window.isFull || signal?.aborted === true) return this.#send(method, args);
    if (method !== 'save') return window.hold(args, signal);
    // Only a tenure's last value is sent. That request serves several callers, so it has no signal.
    return window.hold(args.slice(0, 3), signal, tenureOf(args));
  }

  /** A read or a release must not overtake a save of its tenure. */
  #sendHeldSave(args: readonly unknown[]): void {
    if (this.#saves.isFull) this.#saves.sendNow(tenureOf(args));
  }

  #windowOf(method: keyof NodeRequests): RequestWindow {
    return this.#windows.getOrInsertComputed(
      method,
      () => new RequestWindow((args) => this.#send(method, args)),
    );
  }

  #send(method: keyof NodeRequests, args: unknown[]): Promise<unknown> {
    if (this.#standIn !== null) return call(this.#standIn, method, args) as Promise<unknown>;
    return new Promise((resolve, reject) => {
      const signalAt = args.findIndex(isSignal);
      const signal = args[signalAt] as AbortSignal | undefined;
      if (signal?.aborted === true) return reject(signal.reason);
      const id = (this.#requests += 1);
      const plain = signal === undefined ? args : args.with(signalAt, null);
      this.#channel.send(['request', method, plain, id, signalAt]);
      const window = this.#windowOf(method);
      window.open += 1;
      // The node decides how an aborted request ends, so this is no `waitFor`.
      const stopListening = onAbort(signal, () => this.#channel.send(['abort', id]));
      const forget = (): void => {
        this.#pending.delete(id);
        stopListening();
        window.open -= 1;
        window.admit();
      };
      this.#pending.set(id, {
        settle: (result) => {
          forget();
          if (result[0] === 'value') resolve(result[1]);
          else reject(unpackError(result[1], signal));
        },
        redirect: (node) => {
          forget();
          resolve(call(node, method, args));
        },
      });
    });
  }
}
