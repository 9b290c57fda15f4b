import { join } from 'node:path';
import type { Plugin, RolldownOptions } from 'rolldown';
import { parseAst } from 'rolldown/parseAst';
import type { Catalogue } from '../../sim/harness/threads.ts';
import { DIRECTED } from '../../test/directed/index.ts';
import { MUTANTS } from '../../test/mutants/index.ts';
import { ROOT } from './root.ts';

const built = (file: string): string => join(ROOT, 'dist', file.replace(/\.ts$/, '.js'));
const EVALUATE = built('test/mutants/patchable.ts');
const PATCHED = new Map(MUTANTS.map(({ file }) => [built(file), file]));

/** Rewrites a module to pass its own text and its imports to `evaluate`, and export the result. */
function asText(file: string, code: string): string {
  const links = [`import { evaluate as $evaluate } from ${JSON.stringify(EVALUATE)};`];
  const imports: string[] = [];
  const exports: string[] = [];
  let body = code;
  // Spaces keep every other character in its place.
  const erase = (start: number, end: number): void => {
    body = body.slice(0, start) + body.slice(start, end).replace(/./g, ' ') + body.slice(end);
  };
  for (const node of parseAst(code).body) {
    if (node.type === 'ImportDeclaration')
      imports.push(...node.specifiers.map(({ local }) => local.name));
    if (node.type === 'ExportNamedDeclaration' && node.declaration !== null) {
      const { declaration } = node;
      const named = 'declarations' in declaration ? declaration.declarations : [declaration];
      exports.push(...named.map(({ id }) => (id as { name: string }).name));
      erase(node.start, declaration.start);
    } else if (/^(Import|Export)/.test(node.type)) {
      links.push(code.slice(node.start, node.end));
      erase(node.start, node.end);
    }
  }
  const text = JSON.stringify(`${body}\nreturn { ${exports.join()} };`);
  const call = `$evaluate(${JSON.stringify(file)}, ${text}, { ${imports.join()} })`;
  return [...links, `export const { ${exports.join()} } = ${call};`].join('\n');
}

/** A bundler renames and reprints code, so a mutant would no longer find its place in it. */
const patchable: Plugin = {
  name: 'patchable',
  transform: (code, id) => (PATCHED.has(id) ? asText(PATCHED.get(id)!, code) : null),
};

/** The command line reads this file, because what it imports would be shipped. */
const catalogue: Plugin = {
  name: 'catalogue',
  generateBundle() {
    const source = JSON.stringify({ mutants: MUTANTS, directed: DIRECTED } satisfies Catalogue);
    this.emitFile({ type: 'asset', fileName: 'catalogue.json', source });
  },
};

/**
 * The simulator's workers once more, for runs with a planted bug. Each mutant needs a new worker,
 * which loads a bundle far sooner than hundreds of modules.
 */
export const mutantWorkers: RolldownOptions = {
  input: [built('test/mutants/worker.ts'), built('sim/harness/explore-worker.ts')],
  platform: 'node',
  plugins: [patchable, catalogue],
  output: { dir: 'dist/mutants', cleanDir: true, comments: false },
};
