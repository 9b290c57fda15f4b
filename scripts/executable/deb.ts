import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Architecture } from './downloads.ts';
import { EXECUTABLE, LICENCES } from './executable.ts';
import { manPage } from './man-page.ts';

const DEBIAN_NAMES = { x64: 'amd64', arm64: 'arm64' } as const;
const DOC = 'usr/share/doc/bellwether';

/** With a full path, because systemd would prefer what `npm install --global` has left. */
const withFullPaths = (unit: string): string =>
  unit.replace(/^(Exec\w+=[-+!]*)bellwether\b/gm, '$1/usr/bin/bellwether');

/** Not from the executable, which may be for another architecture. */
const builtHelp = (args: readonly string[]): string =>
  execFileSync(process.execPath, ['dist/cli/main.js', ...args], { encoding: 'utf8', env: {} });

/** The files of the package, by path. */
function contents(): Map<string, Buffer> {
  const files = new Map<string, Buffer>([
    ['usr/bin/bellwether', readFileSync(EXECUTABLE)],
    [`${DOC}/copyright`, readFileSync(LICENCES)],
    [`${DOC}/changelog.gz`, gzipSync(readFileSync('CHANGELOG.md'))],
    ['usr/share/man/man1/bellwether.1.gz', gzipSync(manPage(builtHelp))],
  ]);
  for (const name of readdirSync('deploy/systemd')) {
    if (name.startsWith('.')) continue;
    const text = withFullPaths(readFileSync(`deploy/systemd/${name}`, 'utf8'));
    // The sample settings stay out of /etc, or the first start would store their voters.
    const folder = name.endsWith('.service') ? 'usr/lib/systemd/system' : `${DOC}/examples`;
    files.set(`${folder}/${name}`, Buffer.from(text));
  }
  return files;
}

/** Packs the executable with the units. @param work An empty folder. @returns The package's path. */
export function buildDeb(arch: Architecture, work: string): string {
  const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  // For dpkg, only a tilde puts a prerelease before its release.
  const version = manifest.version.replace('-', '~');
  const root = join(work, 'deb');
  const write = (path: string, content: Buffer | string, mode = 0o644): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
    chmodSync(join(root, path), mode);
  };
  const files = contents();
  let [sums, kibibytes] = ['', 0];
  for (const [path, content] of files) {
    write(path, content, path.startsWith('usr/bin/') ? 0o755 : 0o644);
    sums += `${createHash('md5').update(content).digest('hex')}  ${path}\n`;
    kibibytes += Math.ceil(content.length / 1_024);
  }
  mkdirSync(join(root, 'etc/bellwether/exec'), { recursive: true });
  const fields = `Version: ${version}\nArchitecture: ${DEBIAN_NAMES[arch]}\nInstalled-Size: ${kibibytes}\n`;
  write('DEBIAN/control', readFileSync('scripts/executable/debian/control', 'utf8') + fields);
  write('DEBIAN/md5sums', sums);
  for (const script of ['postinst', 'prerm', 'postrm'])
    write(`DEBIAN/${script}`, readFileSync(`scripts/executable/debian/${script}`), 0o755);
  const deb = `build/bellwether_${version}_${DEBIAN_NAMES[arch]}.deb`;
  // Debian 11 cannot read zstd, which is Ubuntu's default.
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zxz', '--build', root, deb]);
  return deb;
}
