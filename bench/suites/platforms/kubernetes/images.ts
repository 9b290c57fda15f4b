import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../support/results.ts';
import { temporaryFolder } from '../../../support/scratch.ts';
import { baseFiles } from '../debian.ts';
import type { Guest } from '../guest.ts';
import { onHost, quoted } from '../host.ts';

/** All have the same code, but `faulty` fails at its start once its pod has a file /tmp/crash. */
export type Release = 'first' | 'faulty' | 'fixed';

const FIRST_LAYER = '/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/1/fs';

export const imageOf = (tag: string): string => `localhost/bellwether:${tag}`;

function configurations(): Record<Release | 'pause', object> {
  const dockerfile = readFileSync(join(ROOT, 'deploy/Dockerfile'), 'utf8');
  const entry = JSON.parse(/^ENTRYPOINT (.*)$/m.exec(dockerfile)![1]!) as string[];
  const common = { User: 'node', Env: ['PATH=/usr/local/bin:/usr/bin'] };
  const good = {
    ...common,
    Entrypoint: entry,
    Cmd: ['exec', '--election', 'worker', '--', '/job.sh'],
  };
  const fault = ['sh', '-c', '[ ! -e /tmp/crash ] && exec "$@"', 'sh'];
  return {
    first: good,
    faulty: { ...good, Entrypoint: [...fault, ...entry] },
    fixed: good,
    pause: { ...common, Entrypoint: ['sleep', 'infinity'] },
  };
}

/**
 * Gives containerd the images: the files of our Dockerfile, with a job added as the manual says.
 * They are packed on the host, in the format of `docker save`, which saves a build under emulation.
 */
export async function loadImages(guest: Guest): Promise<void> {
  const folder = temporaryFolder();
  const [base, root] = [await baseFiles(), ROOT].map(quoted);
  const layers = ['base.tar', 'ours.tar'];
  const sums = await onHost(
    `umask 022
    dpkg-deb --extract ${base}/srv/apt/tini.deb ours
    mkdir -p ours/opt/bellwether ours/usr/local/bin
    cp -r ${root}/{package.json,dist} ours/opt/bellwether/
    chmod +x ours/opt/bellwether/dist/cli/main.js
    ln -s /opt/bellwether/dist/cli/main.js ours/usr/local/bin/bellwether
    install ${root}/bench/suites/platforms/job.sh ours/
    tar -cf base.tar -C ${base} etc/passwd
    tar -cf ours.tar -C ours --exclude '*.d.ts' .
    sha256sum ${layers.join(' ')} | cut -c -64`,
    folder,
  );
  const rootfs = { type: 'layers', diff_ids: sums.split('\n').map((sum) => `sha256:${sum}`) };
  const manifest = Object.entries(configurations()).map(([tag, config]) => {
    const image = { architecture: 'amd64', os: 'linux', config, rootfs };
    writeFileSync(join(folder, `${tag}.json`), JSON.stringify(image));
    return { Config: `${tag}.json`, RepoTags: [imageOf(tag)], Layers: layers };
  });
  writeFileSync(join(folder, 'manifest.json'), JSON.stringify(manifest));
  await onHost(`tar -cf images.tar *.json ${layers.join(' ')}`, folder);
  await guest.copy(folder, ['images.tar'], '/root');
  await guest.run('ctr --namespace k8s.io images import images.tar; rm images.tar');
  // containerd would take minutes to hash the base, so its layer is filled after the import.
  await guest.copy(await baseFiles(), ['.'], FIRST_LAYER);
}
