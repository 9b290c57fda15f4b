import { ms } from '../common/clocks.ts';
import type { Member } from '../common/member.ts';
import type { NodePort } from '../node/port.ts';
import { optionsError } from '../options/election-options.ts';
import type { SilenceEvent } from './events.ts';

const DAY_MS = 86_400_000;

/** Implements `ClusterNode.onSilence` over the events about members. */
export class Silences {
  readonly #port: NodePort;
  /** The suspected and failed members. A listener may be added after one fell silent. */
  readonly #silent = new Map<string, { readonly member: Member; readonly sinceMs: number }>();

  constructor(port: NodePort) {
    this.#port = port;
    port.events.on('member', ({ member }) => {
      if (!isSilent(member)) return void this.#silent.delete(member.name);
      const sinceMs = this.#silent.get(member.name)?.sinceMs ?? this.#nowMs;
      this.#silent.set(member.name, { member, sinceMs });
    });
    port.events.on('forgotten', ({ member }) => void this.#silent.delete(member.name));
  }

  get #nowMs(): number {
    return ms(this.#port.runtime.elapsedUs());
  }

  /** @returns A function that removes the listener. */
  watch(afterMs: number, listener: (event: SilenceEvent) => void): () => void {
    if (typeof afterMs !== 'number' || !(afterMs >= 0 && afterMs <= DAY_MS))
      throw optionsError(`afterMs must be 0 to ${DAY_MS} ms; it is ${afterMs}`);
    const port = this.#port;
    const watched = new Map<string, { sinceMs: number; isTold: boolean; cancel(): void }>();

    const tell = (member: Member, sinceMs: number): void => {
      const event = { member, silentMs: this.#nowMs - sinceMs, silent: isSilent(member) };
      port.events.callSafely('silence', () => listener(event));
    };
    const begin = (name: string): void => {
      const sinceMs = this.#silent.get(name)!.sinceMs;
      const cancel = port.setTimer(Math.max(0, sinceMs + afterMs - this.#nowMs), () => {
        silence.isTold = true;
        tell(this.#silent.get(name)!.member, sinceMs);
      });
      const silence = { sinceMs, isTold: false, cancel };
      watched.set(name, silence);
    };
    const end = (name: string): void => {
      watched.get(name)?.cancel();
      watched.delete(name);
    };

    for (const name of this.#silent.keys()) begin(name);
    const stops = [
      port.events.on('member', ({ member }) => {
        const silence = watched.get(member.name);
        if (isSilent(member)) return silence === undefined ? begin(member.name) : undefined;
        end(member.name);
        if (silence?.isTold === true) tell(member, silence.sinceMs);
      }),
      port.events.on('forgotten', ({ member }) => end(member.name)),
    ];
    return () => {
      for (const stop of stops) stop();
      for (const name of watched.keys()) end(name);
    };
  }
}

const isSilent = ({ state }: Member): boolean => state === 'suspect' || state === 'failed';
