/**
 * Far longer than anything takes. A test that waits this long has failed. `vitest.config.ts` raises
 * it for `npm test`.
 */
export const WAIT_MS = Number(process.env['TEST_WAIT_MS'] ?? 20_000);
