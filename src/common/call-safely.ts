/** Whether `await` would wait for this value. Promises of other realms and libraries count. */
export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as { readonly then?: unknown } | null | undefined)?.then === 'function';

/**
 * Both checks are needed. Inside Jest, Node's own errors fail `instanceof Error`. Errors from a
 * worker thread, or from a library that inherits without `class`, pass only `instanceof`.
 */
export const isError = (value: unknown): value is Error =>
  Error.isError(value) || value instanceof Error;

const nothing = (): void => {};

/**
 * Calls the user's code and does not wait for it. Neither an exception nor a rejection gets out.
 *
 * @param failed Gets the exception or the rejection. It must not throw.
 * @param answered Gets the result: at once, or when the promise that `call` returned has resolved.
 */
export function callSafely(
  call: () => unknown,
  failed: (error: unknown) => void,
  answered: (result: unknown) => void = nothing,
): void {
  let result: unknown;
  try {
    result = call();
    if (isThenable(result)) return void result.then(answered, failed);
  } catch (error) {
    return failed(error);
  }
  answered(result);
}

/**
 * The whole message of an error of ours or of the system. `String` itself throws for some values.
 * Show what the user's code has thrown with `shortError`.
 */
export function messageOf(error: unknown): string {
  try {
    return String(isError(error) ? error.message : error);
  } catch {
    return 'a value that cannot be shown as text';
  }
}
