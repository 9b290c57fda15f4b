import { BellwetherError } from '../../common/errors.ts';
import { jsRuntime } from '../process/js-runtime.ts';
import { type Disk, attempt } from './disk.ts';
import type { StateFiles } from './state-files.ts';

/**
 * Refuses to start a voter whose runtime forbids durable writes. Unlike a full disk, that never
 * passes, so the voter would wait for ever. Which calls Node's permission model forbids differs
 * between releases, so they are tried.
 *
 * @throws BellwetherError `ERR_STATE`
 */
export async function checkPermissions(disk: Disk, files: StateFiles): Promise<void> {
  if (process.permission === undefined && jsRuntime() !== 'Deno') return;
  const path = `${files.journal}.${process.pid}.new`;
  let advice = `allow it with ${jsRuntime() === 'Deno' ? '--allow-write' : '--allow-fs-write'}`;
  try {
    const file = await disk.open(path, 'w');
    try {
      advice = `Node.js ${process.versions.node} has no flag that allows fsync, except in the node's thread, so add --allow-worker and do not set maxBlockMs to false, or run this voter without --permission`;
      await file.datasync();
      await file.sync();
    } finally {
      await attempt(file.close());
      await attempt(disk.unlink(path));
    }
  } catch (error) {
    const { code, name } = error as NodeJS.ErrnoException;
    if (code !== 'ERR_ACCESS_DENIED' && name !== 'NotCapable') return; // the first write reports it
    throw new BellwetherError(
      'ERR_STATE',
      `this process has no permission to write the state directory ${files.directory} durably; ${advice}`,
      { directory: files.directory },
      { cause: error },
    );
  }
}
