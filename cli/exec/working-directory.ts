import { constants } from 'node:fs';
import { access, lstat, realpath, stat } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative } from 'node:path';

/** How far above the working directory a link is looked for. */
const LEVELS_MAX = 4;
/**
 * What deploy tools call the link to the present release. Another link to the same directory, such
 * as `canary`, may be meant for somebody else.
 */
const RELEASE_LINK = 'current';

const resolved = (path: string): Promise<string | null> => realpath(path).catch(() => null);

/**
 * The path by which this process came to its working directory. A process stays in its directory
 * when a deploy moves a link to it or replaces it, so each start has to follow this path anew.
 *
 * @param typed `PWD`. A shell sets it to that path, but systemd and Docker set none.
 * @returns Undefined if no path leads there, as after `sudo -u` in a private folder.
 */
export async function workingPath(
  here = '.',
  typed = process.env['PWD'] ?? '',
): Promise<string | undefined> {
  const directory = await resolved(here);
  if (directory === null || !(await mayEnter(directory))) return undefined;
  if (isAbsolute(typed) && typed !== directory && (await resolved(typed)) === directory)
    return typed;
  // A shell or npm between systemd and this process may have set `PWD` to the path without the link.
  return (await pathThroughLink(directory)) ?? directory;
}

const mayEnter = (path: string): Promise<boolean> =>
  access(path, constants.X_OK).then(
    () => true,
    () => false,
  );

/** The path that leads to `directory` through the release link in a folder above it, or null. */
async function pathThroughLink(directory: string): Promise<string | null> {
  // Whoever owns the link chooses the program that runs.
  const trusted = [0, process.geteuid?.(), (await stat(directory)).uid];
  let folder = directory;
  for (let level = 0; level < LEVELS_MAX && folder !== dirname(folder); level += 1) {
    folder = dirname(folder);
    const link = join(folder, RELEASE_LINK);
    const target = await resolved(link);
    if (target === null || !`${directory}/`.startsWith(`${target}/`)) continue;
    const { uid = -1 } = (await lstat(link).catch(() => null)) ?? {};
    if (trusted.includes(uid)) return join(link, relative(target, directory));
  }
  return null;
}
