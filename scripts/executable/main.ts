// `npm run executable` and `npm run deb`. Both run in the root of a clone that is built.
import { existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { buildDeb } from './deb.ts';
import { ARCHITECTURES, type Architecture } from './downloads.ts';
import { EXECUTABLE, LICENCES, buildExecutable } from './executable.ts';

const BUILT = 'dist/cli/main.js';
/** The field `e_machine` of an ELF header. */
const ELF_MACHINES: Readonly<Record<number, Architecture>> = { 62: 'x64', 183: 'arm64' };

const isArchitecture = (name: string): name is Architecture =>
  (ARCHITECTURES as readonly string[]).includes(name);
const tell = (file: string): void =>
  console.log(`${file}: ${Math.round(statSync(file).size / 1e6)} MB`);

function main(): void {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { arch: { type: 'string' } },
  });
  const [what, ...others] = positionals;
  // Without the two dashes, npm takes the flag for its own and passes only the value.
  if (others.length > 0)
    throw new Error(`usage: npm run ${what} -- --arch ${ARCHITECTURES.join('|')}`);
  if (process.platform !== 'linux' || !isArchitecture(process.arch))
    throw new Error(`the executable is built on Linux for ${ARCHITECTURES.join(' or ')}`);
  if (!existsSync(BUILT)) throw new Error('run `npm run build` first');

  // The package takes the executable that was built last, unless that is out of date.
  const isThere = what === 'deb' && existsSync(EXECUTABLE) && existsSync(LICENCES);
  const last = isThere ? ELF_MACHINES[readFileSync(EXECUTABLE).readUInt16LE(18)] : undefined;
  const arch = values.arch ?? last ?? process.arch;
  if (!isArchitecture(arch))
    throw new Error(
      `--arch must be ${ARCHITECTURES.join(' or ')}; other machines take the npm package`,
    );
  const isFresh = arch === last && statSync(EXECUTABLE).mtimeMs > statSync(BUILT).mtimeMs;

  process.umask(0o022); // for the folders in the package
  mkdirSync('build', { recursive: true });
  using work = mkdtempDisposableSync(resolve('build/work-'));
  if (!isFresh) buildExecutable(arch, work.path);
  tell(EXECUTABLE);
  if (what === 'deb') tell(buildDeb(arch, work.path));
}

try {
  main();
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
