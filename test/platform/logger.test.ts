import { pino } from 'pino';
import { expect, it } from 'vitest';
import { silentLogger } from '../../src/common/logger.ts';
import { logsDebug } from '../../src/platform/logger.ts';

it("follows the level of pino's logger while it changes", () => {
  const logger = pino({ level: 'info' });
  expect(logsDebug(logger)).toBe(false);
  logger.level = 'debug';
  expect(logsDebug(logger)).toBe(true);
});

it.each([
  ['cannot tell', undefined],
  ['throws', () => JSON.parse('{')],
  ['rejects', () => Promise.reject(new Error('broken'))],
])('passes every line to a logger that %s', (_, isLevelEnabled) => {
  expect(logsDebug({ ...silentLogger, isLevelEnabled })).toBe(true);
});
