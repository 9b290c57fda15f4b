import { readFile, realpath } from 'node:fs/promises';

/** A line of /proc/self/mountinfo; see proc_pid_mountinfo(5). */
export interface Mount {
  /** The directory of its file system that the mount shows. */
  readonly root: string;
  readonly point: string;
  readonly options: readonly string[];
  readonly type: string;
}

/** The mount on which a file lies; null if the system does not tell. */
export const mountOf = (file: string): Promise<Mount | null> =>
  Promise.all([realpath(file), readFile('/proc/self/mountinfo', 'utf8')]).then(
    ([path, table]) => mountIn(table, path),
    () => null,
  );

/** The innermost and latest mount that contains a path. */
export function mountIn(table: string, path: string): Mount | null {
  let found: Mount | null = null;
  for (const line of table.trim().split('\n')) {
    const fields = line.split(' ').map(unescaped);
    const [root = '', point = '', options = ''] = fields.slice(3);
    const type = fields[fields.indexOf('-') + 1] ?? '';
    const isInside = point === '/' || `${path}/`.startsWith(`${point}/`);
    if (isInside && point.length >= (found?.point.length ?? 0))
      found = { root, point, options: options.split(','), type };
  }
  return found;
}

const unescaped = (field: string): string =>
  field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
