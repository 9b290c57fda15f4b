/** @module-tag release */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { scenarioNames } from '../../../sim/harness/files.ts';
import { readDeployFile } from '../../support/deployments.ts';
import { ROOT } from '../../support/source.ts';

it(
  'the files that the container image is built from are enough to build Bellwether, and the image has the scenarios',
  { timeout: 90_000 },
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'image-'));
    try {
      const ignored = readDeployFile('Dockerfile.dockerignore').trim().split('\n');
      expect(ignored[0]).toBe('*');
      for (const path of ignored.slice(1).map((line) => line.slice('!'.length)))
        cpSync(join(ROOT, path), join(folder, path), { recursive: true });
      symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
      const build = /^RUN (npm run build.*)$/m.exec(readDeployFile('Dockerfile'))![1]!;
      execFileSync('sh', ['-c', build], { cwd: folder, stdio: 'pipe' });
      expect(existsSync(join(folder, 'dist/cli/main.js'))).toBe(true);

      const image = join(folder, 'image');
      const copies = readDeployFile('Dockerfile').matchAll(/^COPY --from=build \/build\/(\S+) /gm);
      for (const [, path] of copies)
        cpSync(join(folder, path!), join(image, path!), { recursive: true });
      const sim = (...args: string[]): string =>
        execFileSync(process.execPath, ['dist/cli/main.js', 'sim', ...args], {
          cwd: image,
          encoding: 'utf8',
        });
      const has = (path: string): boolean => existsSync(join(image, path));
      expect(['LICENSE', 'dist/mutants', 'dist/test'].filter(has)).toEqual(['LICENSE']);
      const listed = sim('list', '--all');
      for (const name of scenarioNames()) expect(listed).toContain(name);
      expect(sim('list', '--schema')).toContain('"$schema"');
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
);
