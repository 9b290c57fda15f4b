import { callSafely, isError } from './call-safely.ts';
import { cutError, cutText } from './text/huge.ts';

/** A logger like pino: the object comes first, then the text. */
export interface Logger {
  debug(facts: object, text: string): void;
  info(facts: object, text: string): void;
  warn(facts: object, text: string): void;
  error(facts: object, text: string): void;
}

const nothing = (): void => {};

export const silentLogger: Logger = {
  debug: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
};

/**
 * Turns `console` into a logger. It prints only the sentences, because they say who did what, and
 * the fields would take ten lines each. Errors are printed with their stack.
 */
export function loggerOfConsole(
  output: Readonly<Record<'info' | 'warn' | 'error', (...data: unknown[]) => void>>,
): Logger {
  return {
    debug: () => {},
    info: (_, text) => output.info(text),
    warn: (facts, text) => output.warn(...consoleArguments(text, thrown(facts))),
    error: (facts, text) => output.error(...consoleArguments(text, thrown(facts))),
  };
}

/** A logger that never throws or rejects. */
export class GuardedLogger implements Logger {
  /** How many lines were lost because the user's logger threw or rejected. */
  failures = 0;
  /** Chooses the asynchronous context in which the user's logger runs. */
  inContext = (call: () => unknown): unknown => call();
  readonly #logger: Logger;

  private constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Wraps `logger`, unless it is wrapped already. */
  static of(logger: Logger): GuardedLogger {
    return logger instanceof GuardedLogger ? logger : new GuardedLogger(logger);
  }

  readonly debug = this.#level('debug');
  readonly info = this.#level('info');
  readonly warn = this.#level('warn');
  readonly error = this.#level('error');

  #level(level: keyof Logger): (facts: object, text: string) => void {
    const failed = (): void => void (this.failures += 1);
    return (facts, text) =>
      callSafely(
        () => this.inContext(() => this.#logger[level](withCutError(facts), cutText(text))),
        failed,
      );
  }
}

const withCutError = (facts: { readonly err?: unknown }): object =>
  facts.err === undefined ? facts : { ...facts, err: cutError(facts.err) };

/**
 * Adapts the logger that the user gave to the order of arguments that it expects.
 *
 * No property says which order that is. So well-known libraries are recognised by properties of
 * their own, and any other logger is called like pino.
 */
export function adaptLogger(given: Logger): Logger {
  const has = (...keys: readonly string[]): boolean => keys.every((key) => key in given);
  const isConsole = has('log', 'dir', 'table');
  if (isConsole) return loggerOfConsole(given as unknown as Parameters<typeof loggerOfConsole>[0]);
  const isWinston = has('transports', 'log');
  if (isWinston) return eachLevel(given, winstonArguments);
  const isLog4js = has('category', 'addContext');
  const isConsola = has('withTag', 'addReporter');
  const isLoglevel = has('methodFactory', 'setLevel');
  if (isLog4js || isConsola || isLoglevel)
    return eachLevel(given, (facts, text) => consoleArguments(text, thrown(facts)));
  return eachLevel(given, (facts, text) => [readAs(facts, text), text]);
}

function eachLevel(
  given: Logger,
  argumentsOf: (facts: object, text: string) => readonly unknown[],
): Logger {
  const logger = given as Readonly<Record<keyof Logger, (...data: readonly unknown[]) => unknown>>;
  const at =
    (level: keyof Logger) =>
    (facts: object, text: string): unknown =>
      logger[level](...argumentsOf(facts, text));
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** An unknown logger may take the facts for the text. It then prints the text all the same. */
const readAs = (facts: object, text: string): object =>
  Object.defineProperty({ ...facts }, 'toString', { value: () => text });

/** Winston appends a field `message` to the text, and writes an error in a field as `{}`. */
function winstonFields(facts: object): object {
  const { message: _, err, ...fields } = facts as Readonly<Record<string, unknown>>;
  if (err === undefined) return fields;
  return isError(err) ? { ...fields, stack: err.stack } : { ...fields, err };
}

/** Winston drops the fields of a text that looks like a format string, unless it is a field too. */
const winstonArguments = (facts: object, text: string): readonly unknown[] =>
  text.includes('%') ? [{ ...winstonFields(facts), message: text }] : [text, winstonFields(facts)];

const thrown = (facts: { readonly err?: unknown; readonly error?: unknown }): unknown =>
  facts.err ?? facts.error;

/** Arguments for `console` and its like, which take a text with more after it for a format string. */
export const consoleArguments = (text: string, more: unknown): readonly unknown[] =>
  more === undefined ? [text] : [text.replaceAll('%', '%%'), more];
