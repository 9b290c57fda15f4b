import { constants } from 'node:os';
import { type Process, isShell, readProcesses, signal } from './process-table.ts';

/**
 * Sends a signal such as SIGUSR1 to the program. A shell without a trap for it would die and leave
 * its command without the signal, so its children get it instead. If some of those handle it, the
 * others are spared, such as the `tee` of a pipeline.
 */
export function passOn(firstPid: number, name: NodeJS.Signals): void {
  const all = readProcesses();
  if (all === null) return signal(firstPid, name);
  const handles = ({ caughtSignals }: Process): boolean =>
    (caughtSignals & (1 << (constants.signals[name] - 1))) !== 0;
  const behindShells = (one: Process): Process[] =>
    handles(one) || !isShell(one.pid)
      ? [one]
      : all.filter(({ parent }) => parent === one.pid).flatMap(behindShells);
  const programs = all.filter(({ pid }) => pid === firstPid).flatMap(behindShells);
  // With `hidepid`, /proc does not show a program such as `sudo`.
  if (!all.some(({ pid }) => pid === firstPid)) signal(firstPid, name);
  for (const { pid } of programs.some(handles) ? programs.filter(handles) : programs)
    signal(pid, name);
}
