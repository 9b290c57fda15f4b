import { Cluster, type Process, loopback } from '../directed/membership/world.ts';
import * as messages from './messages.ts';

/**
 * The times in the scenarios, in milliseconds: the probe period T, the pause tolerance S, which is
 * the shortest suspicion, and the longest suspicion M.
 */
export const ms = (us: number): number => us / 1_000;
export const T = ms(loopback.probePeriodUs);
export const S = ms(loopback.pauseToleranceUs);
export const M = S * loopback.suspicionCeiling;

/** Starts a cluster, waits until it is calm, and clears its events. */
export function grown(
  count: number,
  seed = 1,
  options: ConstructorParameters<typeof Cluster>[0] = {},
): { readonly cluster: Cluster; readonly all: readonly Process[] } {
  const cluster = new Cluster({ seed, ...options });
  const all = cluster.grow(count);
  cluster.run(2_000);
  forget(all);
  return { cluster, all };
}

export function forget(all: readonly Process[]): void {
  for (const { changes } of all) changes.length = 0;
}

/** Makes `liar` tell `to` that `victim` is suspect or failed. */
export function suspectFalsely(
  cluster: Cluster,
  liar: Process,
  to: Process,
  victim: Process,
  incarnation: number,
  state: 'suspect' | 'failed' = 'suspect',
): void {
  const { name, boot, address } = victim;
  const suspicion = { state, boot, incarnation, address, suspectedBy: [liar.name] };
  cluster.inject(
    liar.address,
    to.address,
    messages.gossip(liar.name, {
      boot: liar.boot,
      incarnation: liar.core.members.get(liar.name)!.incarnation,
      updates: [messages.update(name, suspicion)],
    }),
  );
}

export const incarnationOf = (process: Process): number => process.core.self.incarnation;
export const texts = (process: Process): string[] => process.events.map(({ text }) => text);
/** The `failed` events of all processes. */
export const failures = (all: readonly Process[]): string[] =>
  all.flatMap((process) => texts(process).filter((text) => text.startsWith('failed')));
/** Drops all datagrams between the first `at` processes and the others. */
export const sides = (all: readonly Process[], at: number): Cluster['drop'] => {
  const left = new Set(all.slice(0, at).map(({ address }) => address));
  return ({ from, to }) => left.has(from) !== left.has(to);
};
