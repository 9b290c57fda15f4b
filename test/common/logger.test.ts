import { Console } from 'node:console';
import { PassThrough } from 'node:stream';
import { format } from 'node:util';
import { pino } from 'pino';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { adaptLogger } from '../../src/common/logger.ts';
import { loggerOf } from '../../src/platform/logger.ts';

afterEach(() => vi.restoreAllMocks());

describe.each(['GET /caf%c3%a9', "LIKE '%smith%'", '100%% of %d', '50%'])('the text %s', (text) => {
  const err = new Error('no');
  const [, place] = err.stack.split('\n');
  const expectWhole = (printed: string): void => {
    expect(printed).toContain(text);
    expect(printed).toContain(place.trim().replace(/^at /, ''));
  };

  it('reaches a console as it is, with and without an error', () => {
    const output = new PassThrough();
    const logger = adaptLogger(new Console(output));
    logger.error({ err }, text);
    expectWhole(String(output.read()));
    logger.warn({}, text);
    expect(String(output.read())).toBe(`${text}\n`);
  });

  it('reaches standard error without a logger', () => {
    const error = vi.spyOn(console, 'error').mockImplementation(() => {});
    loggerOf(undefined).error({ err }, text);
    expectWhole(format(...error.mock.calls[0]));
  });

  it('reaches pino', () => {
    const write = vi.fn();
    adaptLogger(pino({}, { write })).error({ err }, text);
    expect(JSON.parse(write.mock.calls[0][0])).toMatchObject({
      msg: text,
      err: { stack: err.stack },
    });
  });

  it('reaches a logger that formats like log4js', () => {
    const error = vi.fn();
    adaptLogger({ error, category: '', addContext() {} } as never).error({ err }, text);
    expectWhole(format(...error.mock.calls[0]));
  });

  it('reaches winston as a field, or it would drop the others', () => {
    const error = vi.fn();
    adaptLogger({ error, log() {}, transports: [] } as never).error({ err, term: 1 }, text);
    expect(error.mock.calls).toEqual([[{ message: text, stack: err.stack, term: 1 }]]);
  });
});
