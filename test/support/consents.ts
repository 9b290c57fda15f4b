import { tmpdir } from 'node:os';
import { afterAll, beforeAll, vi } from 'vitest';
import { CONSENTS } from '../../src/platform/input/consent.ts';
import { fileSystemOf } from '../../src/platform/storage/file-system.ts';

/**
 * Lets the tests of a file, and the programs that they start, run with a user's defaults. Where the
 * temporary folder does not last, their state directories still need the consent.
 */
export function withoutConsents(): void {
  beforeAll(async () => {
    vi.stubEnv(CONSENTS.insecure, undefined);
    if ((await fileSystemOf(tmpdir())) !== 'volatile') vi.stubEnv(CONSENTS.volatile, undefined);
  });
  afterAll(() => void vi.unstubAllEnvs());
}
