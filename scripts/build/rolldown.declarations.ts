import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Plugin } from 'rolldown';
import { ROOT } from './root.ts';

const DIST = join(ROOT, 'dist');
const RELATIVE_IMPORT = /(?:from |import ?\(?)['"](\.[^'"]+)\.[jt]s['"]/g;

/** `tsc` indents with four spaces. Tabs make the declarations 5 % smaller. */
const withTabs = (text: string): string =>
  text.replace(/^( {4})+/gm, (spaces) => '\t'.repeat(spaces.length / 4));

/**
 * Removes the declarations that no public type needs, which are more than half of what `tsc` wrote.
 *
 * @param entries The source files of the entry points.
 */
export const publicDeclarations = (entries: readonly string[]): Plugin => ({
  name: 'public-declarations',
  writeBundle() {
    const needed = new Set(entries.map((entry) => join(DIST, entry.replace(/\.ts$/, '.d.ts'))));
    for (const file of needed) {
      const text = readFileSync(file, 'utf8');
      for (const [, path] of text.matchAll(RELATIVE_IMPORT))
        needed.add(join(dirname(file), `${path}.d.ts`));
      writeFileSync(file, withTabs(text));
    }
    for (const file of readdirSync(DIST, { recursive: true, encoding: 'utf8' }))
      if (file.endsWith('.d.ts') && !needed.has(join(DIST, file))) rmSync(join(DIST, file));
  },
});
