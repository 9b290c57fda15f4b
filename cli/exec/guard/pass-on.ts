import { constants } from 'node:os';
import { isOfShellLine } from '../shell-line.ts';
import { type Process, isShell, readProcessFile, readProcesses, signal } from './process-table.ts';

/** The command line of npm, which sets its own title, or of Yarn or pnpm. */
const PACKAGE_RUNNER =
  /^npm[ \0]|^(?:[^\0]*\0)?(?:[^\0]*\/)?(?:yarn|pnpm)(?:-[\d.]+)?(?:\.[cm]?js)?\0/;

const isPackageRunner = ({ pid }: Process): boolean =>
  PACKAGE_RUNNER.test(readProcessFile(pid, 'cmdline'));

const has = (signals: number, name: NodeJS.Signals): boolean =>
  (signals & (1 << (constants.signals[name] - 1))) !== 0;

/**
 * Sends a signal such as SIGUSR1 to the outermost processes of the program that have a handler for
 * it. A wrapper without a handler would die, and the server behind it would never get the signal.
 * Other processes without a handler are spared too, such as the `tee` of a pipeline. If no process
 * has a handler, the signal goes to the programs that the shells have started.
 *
 * Nothing shows whether a bash with a trap on EXIT handles the signal. So it gets the signal only
 * if no other process has a handler, and the outermost script goes before the shells of a line.
 */
export function passOn(firstPid: number, name: NodeJS.Signals): void {
  const all = readProcesses() ?? [];
  const first = all.find(({ pid }) => pid === firstPid);
  // With `hidepid`, /proc does not show a program such as `sudo`.
  if (first === undefined) return signal(firstPid, name);
  const childrenOf = (one: Process): Process[] => all.filter(({ parent }) => parent === one.pid);
  // A subshell appears to have its script's handlers, but would still die of the signal.
  const inherits = (one: Process): boolean => {
    const parent = one.isFork ? all.find(({ pid }) => pid === one.parent) : undefined;
    if (parent === undefined) return false;
    return parent.isFork ? inherits(parent) : has(parent.caughtSignals, name);
  };
  // A package runner does not count: every Node.js process catches SIGUSR1, for its debugger.
  const catches = (one: Process): boolean =>
    has(one.caughtSignals, name) && !inherits(one) && !isPackageRunner(one);
  // With a trap on EXIT, bash catches all fatal signals, but then dies of them. A handler for the
  // rare SIGVTALRM reveals such a shell.
  const mayDie = (one: Process): boolean => has(one.caughtSignals, 'SIGVTALRM') && isShell(one.pid);
  const handlers = (one: Process): Process[] =>
    catches(one) && !mayDie(one) ? [one] : childrenOf(one).flatMap(handlers);
  const scripts = (one: Process): Process[] =>
    catches(one) && !isOfShellLine(readProcessFile(one.pid, 'cmdline'))
      ? [one]
      : childrenOf(one).flatMap(scripts);
  // In a line, the parent of each stage that writes has a trap on EXIT, but no handler.
  const innermost = (one: Process): Process[] => {
    const inner = childrenOf(one).flatMap(innermost);
    return inner.length === 0 && catches(one) ? [one] : inner;
  };
  const programs = (one: Process): Process[] =>
    isShell(one.pid) || isPackageRunner(one) ? childrenOf(one).flatMap(programs) : [one];
  const receivers = [handlers(first), scripts(first), innermost(first), programs(first)];
  for (const { pid } of receivers.find((some) => some.length > 0) ?? []) signal(pid, name);
}
