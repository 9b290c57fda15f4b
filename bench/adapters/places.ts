import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Network } from '../support/network.ts';
import { temporaryFolder, writeKeyFile } from '../support/scratch.ts';
import type { Place } from './system.ts';

/** A place on each host. The first hosts are the servers. */
export function placesOn({ hosts }: Network, serverCount: number): readonly Place[] {
  const root = temporaryFolder();
  const keyFile = writeKeyFile(root);
  const servers = hosts.slice(0, serverCount);
  return hosts.map((host) => {
    const folder = join(root, host.name);
    mkdirSync(folder, { mode: 0o700 });
    return { host, servers, folder, keyFile };
  });
}
