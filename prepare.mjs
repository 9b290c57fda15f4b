// npm runs this after `npm ci`, before `npm pack`, and in the clone that it makes for a git URL.
import { execSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';

const { env } = process;
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global';
/** Set by npm while it installs the build tools in its clone. */
const gitUrl = env._PACOTE_NO_PREPARE_?.split('\n').at(-1);

// That install inherits --global, so it links the clone into the global folder. npm then deletes
// the clone, and would report success for a link that leads nowhere.
if (isGlobal && gitUrl !== undefined && env.npm_config_install_links !== 'true') {
  console.error(
    'npm cannot install Bellwether globally from git without --install-links. Run:\n\n' +
      `  npm install --global --install-links '${gitUrl}'\n`,
  );
  process.exit(1);
}

const npm = (command) =>
  execSync(`npm ${command} --global=false --location=project --prefix .`, { stdio: 'inherit' });

// A global install brings no build tools.
if (isGlobal && !existsSync('node_modules/typescript'))
  npm('ci --include=dev --ignore-scripts --no-audit --no-fund');
rmSync('dist', { recursive: true, force: true });
npm('run build');
