/** Runs all promise callbacks that are ready, and those that they make ready. */
export async function settleMicrotasks(): Promise<void> {
  for (let i = 0; i < 12; i += 1) await Promise.resolve();
}

/**
 * The present state of a promise: `pending`, `resolved`, or `rejected` with the code of the error.
 */
export async function stateOf(promise: Promise<unknown>): Promise<string> {
  const pending = {};
  await settleMicrotasks();
  return Promise.race([promise, Promise.resolve(pending)]).then(
    (v) => (v === pending ? 'pending' : 'resolved'),
    (e: { code?: string }) => `rejected ${e.code}`,
  );
}

/**
 * For `catch` of a promise that the test does not wait for. Any other rejection stays unhandled,
 * and so fails the run.
 *
 * @param expected Error codes, or names of errors that have none, such as `AbortError`.
 */
export function tolerate(...expected: string[]): (error: unknown) => void {
  return (error) => {
    const { code, name } = error as { code?: string; name?: string };
    if (!expected.some((one) => one === code || one === name)) throw error;
  };
}
