import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from '../support/source.ts';

const folder = mkdtempSync(join(tmpdir(), 'install-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** A repository with our `prepare` script, whose build needs a tool that only `npm ci` installs. */
function repository(): string {
  const cwd = join(folder, 'repository');
  mkdirSync(join(cwd, 'compiler'), { recursive: true });
  const write = (file, text) => writeFileSync(join(cwd, file), text);
  copyFileSync(join(ROOT, 'prepare.mjs'), join(cwd, 'prepare.mjs'));
  write('compiler/package.json', '{ "name": "typescript", "version": "1.0.0" }');
  write('compiler/index.js', "require('fs').cpSync('main.js', 'dist/main.js');");
  write('main.js', "#!/usr/bin/env node\nconsole.log('built');");
  const manifest = {
    name: 'sample',
    version: '1.0.0',
    bin: { sample: 'dist/main.js' },
    files: ['dist'],
    scripts: { prepare: 'node prepare.mjs', build: 'node node_modules/typescript' },
    devDependencies: { typescript: 'file:compiler' },
  };
  write('package.json', JSON.stringify(manifest));
  const steps = [
    'npm install --package-lock-only --ignore-scripts --offline --no-audit',
    'git init -q && git add .',
    'git -c user.name=test -c user.email=test@localhost commit -qm sample',
  ];
  execFileSync('sh', ['-ec', steps.join(' && ')], { cwd });
  return `git+file://${cwd}`;
}

it('a global install from git works, or names the command that does', { timeout: 90_000 }, () => {
  const prefix = join(folder, 'global');
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    npm_config_prefix: prefix,
    npm_config_offline: 'true',
    npm_config_audit: 'false',
  };
  const sh = (command) => spawnSync('sh', ['-c', command], { cwd: folder, env, encoding: 'utf8' });
  const refused = sh(`npm install --global ${repository()}`);
  expect(refused.status).toBe(1);
  const [advice] = /npm install --global --install-links .*/.exec(refused.stderr)!;
  expect(sh(advice)).toMatchObject({ status: 0 });
  expect(sh(join(prefix, 'bin/sample')).stdout).toBe('built\n');
});
