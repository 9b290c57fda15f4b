import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const cleanups: (() => void)[] = [];

/** Runs `cleanup` when the suite ends, also by Ctrl-C. The last one added runs first. */
export function atExit(cleanup: () => void): void {
  if (cleanups.length === 0) {
    process.on('exit', () => cleanups.toReversed().forEach((each) => each()));
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));
  }
  cleanups.push(cleanup);
}

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-bench-'));
  atExit(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

/** Writes a new key into the folder. @returns The path of its file. */
export function writeKeyFile(folder: string): string {
  const path = join(folder, 'cluster.key');
  writeFileSync(path, randomBytes(32).toString('base64url'), { mode: 0o600 });
  return path;
}
