import { callSafely } from '../common/call-safely.ts';
import {
  GuardedLogger,
  type Logger,
  adaptLogger,
  silentLogger,
  consoleArguments,
} from '../common/logger.ts';

/** A check that fails is repeated several times a second. */
const REPEAT_MS = 60_000;

export const printLine = (text: string, more?: unknown): void =>
  console.error(...consoleArguments(`bellwether: ${text}`, more));

/**
 * The default logger. Without it, errors of a job would go unnoticed, and so would a health check
 * that keeps the job from running. `startup/print-warnings.ts` chooses the warnings to print.
 */
function toStderr(): Logger {
  let printedMs = -Infinity;
  return {
    ...silentLogger,
    warn: ({ err }: { readonly err?: unknown }, text) => {
      if (!text.startsWith('isHealthy ') || performance.now() < printedMs + REPEAT_MS) return;
      printedMs = performance.now();
      printLine(text, err);
    },
    error: (facts, text) => printLine(text, facts),
  };
}

/** Whether the logger writes such lines. Pino, winston and log4js can say so. */
export function logsDebug(
  given: Logger & { isLevelEnabled?(level: string): unknown },
  ifUnknown = true,
): boolean {
  let answer: unknown;
  callSafely(
    () => (answer = given.isLevelEnabled?.('debug')),
    () => {}, // a logger that also fails to write the line is counted there
  );
  return typeof answer === 'boolean' ? answer : ifUnknown;
}

/** The logger of a node, from the option `logger`. */
export const loggerOf = (given: Logger | undefined): GuardedLogger =>
  GuardedLogger.of(given === undefined ? toStderr() : adaptLogger(given));
