import { constants } from 'node:fs';
import { access, lstat, readdir, realpath, stat } from 'node:fs/promises';
import { dirname, isAbsolute, join, relative } from 'node:path';

/** How far above the working directory a link is looked for. */
const LEVELS_MAX = 4;
/** What deploy tools call the link to the present release. */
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
  const isTyped = isAbsolute(typed) && (await resolved(typed)) === directory;
  if (isTyped && typed !== directory) return typed;
  const links = await linksTo(directory);
  // A shell or npm between systemd and this process has set `PWD` to the path without the link.
  const link = links.find(({ name }) => name === RELEASE_LINK) ?? (isTyped ? undefined : links[0]);
  return link?.path ?? directory;
}

const mayEnter = (path: string): Promise<boolean> =>
  access(path, constants.X_OK).then(
    () => true,
    () => false,
  );

/** The paths that lead to `directory` through a link in a folder above it. */
async function linksTo(directory: string): Promise<{ name: string; path: string }[]> {
  // Whoever owns the link chooses the program that runs.
  const trusted = [0, process.geteuid?.(), (await stat(directory)).uid];
  const links = [];
  let folder = directory;
  for (let level = 0; level < LEVELS_MAX && folder !== dirname(folder); level += 1) {
    folder = dirname(folder);
    const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
    for (const { name } of entries.filter((entry) => entry.isSymbolicLink())) {
      const link = join(folder, name);
      const target = await resolved(link);
      if (target === null || !`${directory}/`.startsWith(`${target}/`)) continue;
      const { uid = -1 } = (await lstat(link).catch(() => null)) ?? {};
      if (trusted.includes(uid))
        links.push({ name, path: join(link, relative(target, directory)) });
    }
  }
  return links;
}
