// `npm run build`. It loads the tools only after it has checked that they can run.
import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync } from 'node:fs';

// npm leaves out rolldown's binary on other versions, and rolldown then blames a bug in npm.
const [major, minor] = process.versions.node.split('.').map(Number);
if (!((major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major > 22)) {
  console.error(
    `Building Bellwether needs Node.js 20.19, or 22.12 and later, but this is ${process.versions.node}: switch to one of those, and run \`npm ci\` again.`,
  );
  process.exit(1);
}

const { status } = spawnSync('tsc -p scripts/build/tsconfig.build.json --noCheck', {
  shell: true,
  stdio: 'inherit',
});
if (status !== 0) process.exit(status ?? 1);

// The command of rolldown would list every file that it writes.
const { build } = await import('rolldown');
const { loadConfig } = await import('rolldown/config');
for (const options of await loadConfig('scripts/build/rolldown.config.ts'))
  await build({ ...options, checks: { bundlerTimings: false } }); // it warns on any slow machine

// npx makes the command executable only once, when it first links a clone.
chmodSync(JSON.parse(readFileSync('package.json', 'utf8')).bin.bellwether, 0o755);
