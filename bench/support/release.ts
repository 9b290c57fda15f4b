import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { ROOT } from './results.ts';
import { temporaryFolder } from './scratch.ts';

/** @returns The file of that release's library, which the compatibility tests keep. */
export function unpackRelease(version = '0.4'): string {
  const file = join(temporaryFolder(), 'library.mjs');
  const packed = readFileSync(join(ROOT, 'test/compat/releases', version, 'library.mjs.gz'));
  writeFileSync(file, gunzipSync(packed));
  return file;
}
