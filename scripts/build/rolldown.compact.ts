import { isAbsolute, relative } from 'node:path';
import { transform } from 'esbuild';
import type { OutputChunk, Plugin } from 'rolldown';
import { minify } from 'rolldown/utils';
import { MINIFY } from './rolldown.plugins.ts';
import { ROOT } from './root.ts';

/** Node.js prints the whole line of an uncaught error. */
const inShortLines = async (code: string): Promise<string> =>
  (await transform(code, { minifyWhitespace: true, lineLimit: 160 })).code;

/** Breaks minified code into lines. */
export const shortLines: Plugin = {
  name: 'short-lines',
  async generateBundle(_, files) {
    for (const file of Object.values(files))
      if (file.type === 'chunk') file.code = await inShortLines(file.code);
  },
};

/** Also a private field that holds an arrow function, which takes its name. */
const PRIVATE_METHOD = /^\s*(?:static |async |[gs]et |\*)*(#\w+)(?: = (?:async )?)?\(/gm;
/** The minifier renames all that is private, so such methods pass through it as public ones. */
const DISGUISE = '__private__';

/** Minifies these chunks, and keeps every name that a stack trace can show. */
export const minified = (chunks: readonly string[]): Plugin => ({
  name: 'minified',
  async generateBundle(_, files) {
    for (const file of Object.values(files)) {
      if (file.type !== 'chunk' || !chunks.includes(file.name)) continue;
      const methods = new Set([...file.code.matchAll(PRIVATE_METHOD)].map(([, name]) => name));
      const disguised = file.code.replace(/#\w+/g, (name) =>
        methods.has(name) ? DISGUISE + name.slice(1) : name,
      );
      const { code, errors } = await minify(file.fileName, disguised, { ...MINIFY, module: true });
      if (errors.length > 0) this.error(`${file.fileName}: ${errors[0]!.message}`);
      file.code = await inShortLines(code.replaceAll(DISGUISE, '#'));
    }
  },
});

/** Copies rolldown's few helpers into these chunks, which then need one file less. */
export const withHelpers = (chunks: readonly string[]): Plugin => ({
  name: 'with-helpers',
  generateBundle(_, files) {
    const { code } = files['lib/rolldown-runtime.js'] as OutputChunk;
    const helpers = code.replace(
      /^export (\{.+\});$/m,
      (_all, names: string) => `return ${names.replace(/(\w+) as (\w+)/g, '$2: $1')};`,
    );
    for (const file of Object.values(files))
      if (file.type === 'chunk' && chunks.includes(file.name))
        file.code = file.code.replace(
          /^import (\{.+\}) from "\.\/rolldown-runtime\.js";$/m,
          (_all, names: string) =>
            `const ${names.replaceAll(' as ', ': ')} = (() => {\n${helpers}\n})();`,
        );
  },
});

/** Lists the sources of each chunk for the tests, because minified code does not name them. */
export const sourceList: Plugin = {
  name: 'source-list',
  generateBundle(_, files) {
    const sourcesOf = ({ modules }: OutputChunk): string[] =>
      Object.entries(modules)
        .filter(([id, { renderedLength }]) => isAbsolute(id) && renderedLength > 0)
        .map(([id]) => relative(ROOT, id).replaceAll('\\', '/'));
    const entries = Object.values(files).flatMap((file) =>
      file.type === 'chunk' ? [[file.fileName, sourcesOf(file)]] : [],
    );
    const source = JSON.stringify(Object.fromEntries(entries));
    this.emitFile({ type: 'asset', fileName: 'sources.json', source });
  },
};
