// npm runs this after `npm install` in a clone, before `npm pack`, and when it installs from Git.
import { execSync } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

const { env } = process;
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global';

/**
 * To install from Git, npm makes a temporary clone and runs `npm install` in it. With `--global`,
 * that command inherits the flag. It then installs no build tools, and puts a link to the clone in
 * the place of the package, although the clone is deleted soon after.
 */
const isGlobalFromGit = isGlobal && env._PACOTE_NO_PREPARE_ !== undefined;

function npm(command, cwd = '.') {
  execSync(`npm --prefix=. --global=false --location=project ${command}`, {
    cwd,
    stdio: 'inherit',
  });
}

/** Puts back what the link has displaced: a directory with the dependencies. npm adds our files. */
function replaceLink() {
  const { name, dependencies } = JSON.parse(readFileSync('package.json', 'utf8'));
  const place = join(execSync('npm root --global', { encoding: 'utf8' }).trim(), name);
  const isLink = lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (!isLink || realpathSync(place) !== realpathSync('.')) return;
  rmSync(place);
  mkdirSync(place);
  writeFileSync(join(place, 'package.json'), JSON.stringify({ dependencies }));
  npm('install --ignore-scripts --no-package-lock --no-audit --no-fund', place);
}

try {
  if (isGlobal && !existsSync('node_modules/typescript'))
    npm('ci --include=dev --ignore-scripts --no-audit --no-fund');
  if (isGlobalFromGit) replaceLink();
} catch (error) {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  console.error(
    `${error.message}\nInstall from a clone: npm ci && npm pack && npm install --global ./bellwether-${version}.tgz`,
  );
  process.exit(1);
}
rmSync('dist', { recursive: true, force: true });
try {
  npm('run --silent build');
} catch (error) {
  process.exit(error.status ?? 1); // the build has said why
}
