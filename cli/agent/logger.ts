import { type Logger, silentLogger } from '../../src/common/logger.ts';
import { tryWrite } from '../common/output.ts';

/**
 * Writes to standard error. Loads pino only if something is to be logged, because that takes a good
 * part of the start.
 */
export async function loggerOf(level: string): Promise<Logger> {
  if (level === 'silent') return silentLogger;
  const { pino } = await import('pino');
  // A full disk must not end a leader.
  const logger: Logger = pino({ level }, { write: (line) => void tryWrite(line, 2) });
  return logger;
}
