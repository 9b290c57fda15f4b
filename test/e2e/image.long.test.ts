import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readDeployFile } from '../support/deployments.ts';
import { ROOT } from '../support/source.ts';

it('the files that the container image is built from are enough to build Bellwether', () => {
  const folder = mkdtempSync(join(tmpdir(), 'image-'));
  try {
    const ignored = readDeployFile('Dockerfile.dockerignore').trim().split('\n');
    expect(ignored[0]).toBe('*');
    for (const pattern of ignored.slice(1)) {
      const name = new RegExp(`^${pattern.slice(1).replaceAll('.', '\\.').replaceAll('*', '.*')}$`);
      const files = readdirSync(ROOT).filter((file) => name.test(file));
      expect(files, pattern).not.toEqual([]);
      for (const file of files) cpSync(join(ROOT, file), join(folder, file), { recursive: true });
    }
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
    execFileSync('npm', ['run', 'build'], { cwd: folder, stdio: 'pipe' });
    expect(existsSync(join(folder, 'dist/cli/main.js'))).toBe(true);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
