import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { it } from 'vitest';
import { APPLICATIONS, INSTALLED, job, printed } from '../../support/frameworks.ts';
import { Lan, needsHosts } from '../../support/hosts.ts';
import { ROOT } from '../../support/source.ts';

const RELEASE = { tags: 'release', timeout: 600_000 };
const PATIENCE = { timeout: 120_000, interval: 200 };
const BIN = join(INSTALLED, 'node_modules/.bin');

/** Installs an application on a host that has its own /var/lib, and no route to anywhere else. */
function install(context, files) {
  const { expect, skip, onTestFinished } = context;
  skip(!existsSync(BIN), 'needs .ci/frameworks.sh');
  needsHosts(context);
  const lan = new Lan();
  const host = lan.host('app-1', 1);
  host.writeHostsFile(['127.0.0.1 localhost', `${host.address} app-1`]);
  const home = mkdtempSync(join(INSTALLED, 'host-'));
  const cwd = join(home, 'shop');
  const running = new Set();
  onTestFinished(async () => {
    for (const child of running) process.kill(-child.pid, 'SIGKILL');
    await Promise.all([...running].map((child) => once(child, 'close')));
    lan.remove();
    rmSync(home, { recursive: true });
  });

  const save = (name, text) => {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text, { mode: 0o600 });
  };
  for (const [name, text] of Object.entries(files)) save(name, text);
  save('package.json', JSON.stringify({ type: 'module', dependencies: { bellwether: '*' } }));
  save('cluster.key', randomBytes(32).toString('base64url'));
  // Bundlers treat a linked package as the application's own source, so this is a copy.
  for (const part of ['package.json', 'dist', 'types'])
    cpSync(join(ROOT, part), join(cwd, 'node_modules/bellwether', part), { recursive: true });
  symlinkSync(BIN, join(cwd, 'node_modules/.bin'));
  mkdirSync(join(home, 'lib'));

  const PATH = [BIN, process.env.PATH].join(':');
  const env = { PATH, HOME: home, NO_COLOR: '1', NEXT_TELEMETRY_DISABLED: '1', DO_NOT_TRACK: '1' };
  function start(command) {
    const script = `mount --bind ../lib /var/lib; hostname app-1; exec env ${command}`;
    const words = ['netns', 'exec', host.namespace, 'unshare', '--uts', 'sh', '-ec', script];
    const child = spawn('ip', words, { cwd, env, detached: true });
    running.add(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => (output += text));
    const ended = once(child, 'close').then(([code, signal]) => {
      running.delete(child);
      return code ?? signal;
    });
    const says = async (pattern) => {
      await expect.poll(() => output, PATIENCE).toMatch(pattern);
      return output.match(pattern)[0];
    };
    return { child, ended, says, output: () => output };
  }
  async function get(path) {
    const client = start(
      `node -e "fetch('http://localhost:3000${path}').then((r) => r.text()).then(console.log)"`,
    );
    await client.ended;
    return client.output().trim();
  }
  const askForRun = () => expect.poll(() => get('/run'), PATIENCE).toBe('asked');
  return { home, cwd, save, start, askForRun };
}

for (const [name, { build, files }] of Object.entries(APPLICATIONS))
  it(
    `${name}: a run cleans up at SIGTERM, and the next release repeats it`,
    RELEASE,
    async (context) => {
      const { expect } = context;
      const { home, cwd, start, askForRun } = install(context, files);
      // Without MACHINES, a build that started a node would fail.
      const builder = start(build);
      expect(await builder.ended, builder.output()).toBe(0);
      const nextRelease = join(home, 'next-release');
      cpSync(cwd, nextRelease, { recursive: true, verbatimSymlinks: true });

      const command = `MACHINES=app-1 ${printed(name)}`;
      const first = start(`HOLD=1 ${command}`);
      await first.says(
        name === 'nest' ? /LOG \[Bellwether\] app-1 leads/ : "app-1 leads 'reports'",
      );
      await askForRun();
      const run = await first.says(/version 1 reports for \S+Z/);
      first.child.kill('SIGTERM');
      expect(await first.ended, first.output()).toBeOneOf([0, 'SIGTERM']);
      expect(first.output()).toContain('cleaned up');

      rmSync(cwd, { recursive: true });
      renameSync(nextRelease, cwd);
      await start(command).says(run);
    },
  );

it('under Vite, the newest code runs the job', RELEASE, async (context) => {
  const { save, start, askForRun } = install(context, APPLICATIONS.sveltekit.files);
  const server = start('DEV=1 vite dev --port 3000');
  await server.says('localhost:3000');
  for (const version of [1, 2, 3]) {
    save('src/reports.ts', job(version));
    await context.expect
      .poll(() => askForRun().then(server.output), PATIENCE)
      .toContain(`version ${version} reports`);
  }
  context.expect(server.output()).not.toMatch(/stacked-nodes|dev~/);
});
