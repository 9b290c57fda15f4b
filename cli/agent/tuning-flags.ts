import type { Command } from 'commander';
import type { NodeOptions } from '../../src/options/options.ts';

/** Library options that take one number. The flag has the same name: `leaseMs` is `--lease-ms`. */
const FLAGS = {
  leaseMs: ['T', 'how long a lease lasts; the same on every node'],
  previousLeaseMs: [
    'N',
    'the largest --lease-ms that this voter had before, if it was larger than now',
  ],
  renewMs: ['R', 'time between two renewals of a lease'],
  stopBeforeMs: ['N', 'how long before the end of its lease a leader is told to stop'],
  drainTimeoutMs: [
    'N',
    'how long the work of a leader may take to end after it was asked to stop (default: 5 leases, at most 10000)',
  ],
  driftPpm: [
    'N',
    'how much too fast or too slow a clock may run, in parts per million; the same on every node',
  ],
  probePeriodMs: ['N', 'time between two probes of other members'],
  pauseToleranceMs: [
    'N',
    'a member that is silent for less time than this is never declared failed',
  ],
  packetBudgetBytes: ['N', 'largest UDP payload sent: 1100 to 2048 (default: 1400)'],
  receiveBufferBytes: ['N', 'UDP receive buffer to ask the system for (default: 2 MiB)'],
} as const satisfies {
  readonly [option in keyof NodeOptions]: readonly [value: string, description: string];
};

type TuningOption = keyof typeof FLAGS;
/** The flags as commander read them: text, not yet checked. */
export type TuningFlags = { readonly [option in TuningOption]?: string };

export const TUNING_OPTIONS = Object.keys(FLAGS) as readonly TuningOption[];

export const flagOf = (option: string): string =>
  `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

export function addTuningFlags<C extends Command>(command: C): C {
  for (const option of TUNING_OPTIONS) {
    const [value, description] = FLAGS[option];
    command.option(`${flagOf(option)} <${value}>`, description);
  }
  return command;
}
