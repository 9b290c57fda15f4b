import type { Guest } from './guest.ts';
import type { Machine } from './qemu.ts';
import type { Steps } from './steps.ts';

/** One platform. It gets a guest of its own, and its result is `platforms-NAME`. */
export interface Part {
  readonly name: string;
  readonly title: string;
  /** What ran, and how it differs from what we ship, in Markdown. */
  readonly method: string;
  /** Further programs that it needs on the host, and where to get each. */
  readonly programs?: Readonly<Record<string, string>>;
  readonly machine?: Machine;
  /** @returns The versions of the platform's programs. */
  run(guest: Guest, steps: Steps): Promise<Readonly<Record<string, string>>>;
}
