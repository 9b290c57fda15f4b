import { readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';

/** How far above the working directory a link such as `current` is looked for. */
const LEVELS_MAX = 4;

const resolved = (path: string): Promise<string | null> => realpath(path).catch(() => null);

const identityOf = (path: string): Promise<string | null> =>
  stat(path, { bigint: true }).then(
    ({ dev, ino }) => `${dev} ${ino}`,
    () => null,
  );

/** The paths that lead to `directory` through a link in a folder above it. */
async function linksTo(directory: string): Promise<string[]> {
  const paths: string[] = [];
  let folder = directory;
  for (let level = 0; level < LEVELS_MAX && folder !== dirname(folder); level += 1) {
    folder = dirname(folder);
    const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
    for (const { name } of entries.filter((entry) => entry.isSymbolicLink())) {
      const target = await resolved(join(folder, name));
      if (target !== null && `${directory}/`.startsWith(`${target}/`))
        paths.push(join(folder, name, relative(target, directory)));
    }
  }
  return paths;
}

/**
 * A process stays in its directory when a deploy moves a link to it, or replaces it.
 *
 * @param typed The path by which a shell came here. Other starters tell none.
 * @returns A function that finds a path which led here at the start, and now leads elsewhere.
 */
export async function watchDirectory(
  here: string,
  typed: string | undefined,
): Promise<() => Promise<string | null>> {
  const [directory, first] = await Promise.all([resolved(here), identityOf(here)]);
  if (directory === null) return () => Promise.resolve(null);
  const isLink =
    typed !== undefined && typed !== directory && (await resolved(typed)) === directory;
  const paths = isLink ? [typed] : [...(await linksTo(directory)), directory];
  return async () => {
    const now = await Promise.all(paths.map(identityOf));
    return paths.find((_, i) => now[i] !== null && now[i] !== first) ?? null;
  };
}
