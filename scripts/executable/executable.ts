import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { dataAssets, otherLicences, programAssets } from './assets.ts';
import { type Architecture, download } from './downloads.ts';

export const EXECUTABLE = 'build/bellwether';
/** Whoever passes the executable on must pass these on too. `--licenses` prints the same. */
export const LICENCES = 'build/LICENSES.txt';

/** The GNU names of the architectures. */
const MACHINES = { x64: 'x86_64', arm64: 'aarch64' } as const;

const WRITE_CACHES = `
  for (const file of process.argv.slice(1)) {
    const script = new vm.Script(fs.readFileSync(file, 'utf8'));
    fs.writeFileSync(file + '.cache', script.createCachedData());
  }`;

/** The caller's NODE_OPTIONS are meant for another Node.js, and V8 refuses a cache of other flags. */
const env = { ...process.env, NODE_OPTIONS: '' };
const succeeds = ([command, ...args]: readonly string[]): boolean =>
  spawnSync(command!, args, { env, stdio: 'ignore' }).status === 0;

/** Only the target's own Node.js can write a code cache. @returns Whether it could run here. */
function writeCaches(node: string, arch: Architecture, files: readonly string[]): boolean {
  const machine = MACHINES[arch];
  const through =
    arch === process.arch ? [] : [`qemu-${machine}`, '-L', `/usr/${machine}-linux-gnu`];
  return succeeds([...through, node, '-e', WRITE_CACHES, ...files]);
}

function strip(node: string, arch: Architecture): boolean {
  const tools = [`${MACHINES[arch]}-linux-gnu-strip`, 'strip', 'llvm-strip'];
  return tools.some((tool) => succeeds([tool, node]));
}

/** Builds the executable from `dist`. @param work An empty folder below `build`. */
export function buildExecutable(arch: Architecture, work: string): void {
  const target = download(`node-linux-${arch}`, work);
  const node = join(target, 'bin/node');
  const licences = otherLicences(readFileSync(join(target, 'LICENSE'), 'utf8'));
  const programs = programAssets();
  const pathOf = (asset: string): string => join(work, 'assets', asset);
  const texts = new Map([...programs, ...dataAssets(licences)]);
  for (const [asset, text] of texts) {
    mkdirSync(dirname(pathOf(asset)), { recursive: true });
    writeFileSync(pathOf(asset), text);
  }

  const assets = [...texts.keys()];
  if (writeCaches(node, arch, [...programs.keys()].map(pathOf)))
    assets.push(...[...programs.keys()].map((asset) => `${asset}.cache`));
  else
    console.warn(
      `no code cache, so it starts slower: that needs qemu-user and the libstdc++ of ${arch}`,
    );

  if (!strip(node, arch))
    console.warn(`not stripped, so it is larger: that needs the binutils of ${arch}`);

  const output = join(work, 'bellwether');
  const config = {
    main: 'boot.cjs',
    executable: node,
    output,
    assets: Object.fromEntries(assets.map((asset) => [asset, asset])),
    disableExperimentalSEAWarning: true,
    // The signal would open the debugger. NODE_OPTIONS is for the user's program under `exec`.
    execArgv: ['--disable-sigusr1'],
    execArgvExtension: 'none',
  };
  writeFileSync(pathOf('sea.json'), JSON.stringify(config));
  // What is injected belongs to one version of Node.js, but to no architecture.
  const host = join(download(`node-linux-${process.arch as Architecture}`, work), 'bin/node');
  execFileSync(host, ['--build-sea', 'sea.json'], { cwd: pathOf(''), env, stdio: 'pipe' });
  chmodSync(output, 0o755);
  writeFileSync(LICENCES, `${readFileSync('LICENSE', 'utf8')}\n${licences}`);
  // A rename also replaces a file that is running.
  renameSync(output, EXECUTABLE);
}
