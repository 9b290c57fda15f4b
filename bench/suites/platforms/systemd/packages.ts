import { join } from 'node:path';
import { LAST_RELEASE } from '../../../support/release.ts';
import { ROOT } from '../../../support/results.ts';
import type { Guest } from '../guest.ts';
import { cached, onHost, quoted, say } from '../host.ts';

/** The release that the suite upgrades from. */
export const EARLIER = LAST_RELEASE;

/** The usual compression would take minutes. */
const BUILD = 'DPKG_DEB_COMPRESSOR_LEVEL=0 npm run --silent deb -- --arch x64';

/** Builds the package of this clone into /root/new, and the earlier one into /root/old. */
export async function copyPackages(guest: Guest): Promise<void> {
  const script = `
    mkdir clone; git -C ${quoted(ROOT)} archive ${EARLIER.commit} | tar -x -C clone
    (cd clone; npm ci --no-audit --ignore-scripts; npm run build; ${BUILD})
    mv clone/build/bellwether clone/build/*.deb .; rm -r clone`;
  const old = await cached('release', EARLIER.commit, (folder) => onHost(script, folder));
  await guest.copy(old, ['.'], '/root/old');
  await copyNewPackage(guest);
}

export async function copyNewPackage(guest: Guest): Promise<void> {
  say('building the package');
  const deb = /bellwether_\S+\.deb/.exec(await onHost(BUILD, ROOT))![0];
  await guest.copy(join(ROOT, 'build'), ['bellwether', deb], '/root/new');
}
