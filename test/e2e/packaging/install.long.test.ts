/** @module-tag release */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from '../../support/source.ts';

const folder = mkdtempSync(join(tmpdir(), 'install-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** @returns The tarball of a package that the built program needs. */
function library(): string {
  mkdirSync(join(folder, 'package'));
  writeFileSync(join(folder, 'package/package.json'), '{ "name": "library", "version": "1.0.0" }');
  writeFileSync(join(folder, 'package/index.js'), "module.exports = 'built';");
  execFileSync('tar', ['-czf', 'library.tgz', 'package'], { cwd: folder });
  return join(folder, 'library.tgz');
}

/** A repository with our `prepare` script, whose build needs a tool that only `npm ci` installs. */
function repository(): string {
  const cwd = join(folder, 'repository');
  mkdirSync(join(cwd, 'compiler'), { recursive: true });
  const write = (file, text) => writeFileSync(join(cwd, file), text);
  copyFileSync(join(ROOT, 'scripts/build/prepare.mjs'), join(cwd, 'prepare.mjs'));
  write('compiler/package.json', '{ "name": "typescript", "version": "1.0.0" }');
  write('compiler/index.js', "require('fs').cpSync('main.js', 'dist/main.js');");
  write('main.js', "#!/usr/bin/env node\nconsole.log(require('library'));");
  const manifest = {
    name: 'sample',
    version: '1.0.0',
    bin: { sample: 'dist/main.js' },
    files: ['dist'],
    scripts: { prepare: 'node prepare.mjs', build: 'node node_modules/typescript' },
    dependencies: { library: `file:${library()}` },
    devDependencies: { typescript: 'file:compiler' },
  };
  write('package.json', JSON.stringify(manifest));
  const steps = [
    'npm install --package-lock-only --ignore-scripts --offline --no-audit',
    // npm clones the repository elsewhere, where a relative path would lead nowhere.
    `sed -i.old 's#file:\\.\\./#file:${folder}/#' package-lock.json`,
    'git init -q && git add .',
    'git -c user.name=test -c user.email=test@localhost commit -qm sample',
  ];
  execFileSync('sh', ['-ec', steps.join(' && ')], { cwd });
  return `git+file://${cwd}`;
}

const url = repository();

it.each(['--global', '--global --install-links'])(
  'npm install %s works from git',
  { timeout: 90_000 },
  (flags) => {
    const prefix = mkdtempSync(join(folder, 'global-'));
    const env = {
      PATH: process.env['PATH'],
      HOME: folder,
      npm_config_prefix: prefix,
      npm_config_offline: 'true',
      npm_config_audit: 'false',
    };
    const sh = (command) =>
      spawnSync('sh', ['-c', command], { cwd: folder, env, encoding: 'utf8' });
    expect(sh(`npm install ${flags} ${url}`)).toMatchObject({ status: 0 });
    expect(sh(join(prefix, 'bin/sample')).stdout).toBe('built\n');
    const installed = readdirSync(join(prefix, 'lib/node_modules/sample/node_modules'));
    expect(installed.filter((name) => !name.startsWith('.'))).toEqual(['library']);
  },
);
