import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT, visibleFilesIn } from '../../support/source.ts';

it('an uncaught error shows a line as it is in the source', () => {
  const program = `await (await import('bellwether')).createNode({ leaseMs: 'long' });`;
  const args = ['--input-type=module', '--eval', program];
  const { stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' });
  expect(stderr).toMatch(/^file:.*\n\s+.* new BellwetherError\("ERR_OPTIONS", .*problems/m);
});

it.each(['dist/cli', 'dist/lib', 'dist/cjs'])('no file in %s is minified', (folder) => {
  const isMinified = (name) => /\)\{(const|let) /.test(withoutPrograms(name));
  const withoutPrograms = (name) =>
    readFileSync(join(ROOT, folder, name), 'utf8').replace(/^.* = "\(\(\)=>\{.*$/gm, '');
  const names = visibleFilesIn(join(ROOT, folder));
  expect(names.length).toBeGreaterThan(3);
  expect(names.filter(isMinified)).toEqual([]);
});
