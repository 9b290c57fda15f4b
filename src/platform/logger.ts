import {
  GuardedLogger,
  type Logger,
  adaptLogger,
  silentLogger,
  consoleArguments,
} from '../common/logger.ts';

/** These warnings are printed without a logger, because nothing else would show the mistake. */
const PRINTED: readonly unknown[] = [
  'no-key',
  'unsealed',
  'key-file-exposed',
  'state-dir-exposed',
  'doubtful-argument',
  'no-thread',
];

/** The default logger. Without it, errors of a job would go unnoticed. */
const toStderr: Logger = {
  ...silentLogger,
  warn: (facts: { readonly code?: unknown }, text) => {
    if (PRINTED.includes(facts.code)) console.error(`bellwether: ${text}`);
  },
  error: (facts, text) => console.error(...consoleArguments(`bellwether: ${text}`, facts)),
};

/** The logger of a node, from the option `logger`. */
export const loggerOf = (given: Logger | undefined): GuardedLogger =>
  GuardedLogger.of(given === undefined ? toStderr : adaptLogger(given));
