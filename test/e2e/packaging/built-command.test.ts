import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { ROOT } from '../../support/source.ts';

it.skipIf(process.platform === 'win32')(
  'the build leaves the command executable, as npx needs it',
  () => {
    const printed = execFileSync(join(ROOT, manifest.bin.bellwether), ['--version']);
    expect(String(printed)).toBe(`${manifest.version}\n`);
  },
);
