import { readFileSync, readdirSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import { type Plugin, build } from 'rolldown';
import { ROOT } from './root.ts';

const PREFIX = '#embedded/';
/** Marks a module that is no file, by the convention of Rollup and Vite. */
const VIRTUAL = '\0embedded/';
const FOLDER = join(ROOT, 'src/embedded');
export const PAGE_MODULE = join(ROOT, 'dist/embedded/page.cjs');
/** The embedded modules that are too large to be copied into each bundle. */
const IN_FILES = ['node', 'page'];

/** The modules are not minified, because Node.js prints the line of an uncaught error. */
export const COMMENTS = { legal: false, jsdoc: false, annotation: true };

/** Functions and classes keep their names for stack traces. */
const MINIFY = {
  compress: false,
  mangle: { keepNames: true },
  codegen: { removeWhitespace: true },
};

/** One other character makes V8 store the whole text with two bytes for each. */
const inAscii = (code: string): string =>
  code.replace(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

export const ascii: Plugin = {
  name: 'ascii',
  generateBundle(_, files) {
    for (const file of Object.values(files))
      if (file.type === 'chunk') file.code = inAscii(file.code);
  },
};

const GETTER =
  /^Object\.defineProperty\(exports, "([\w$]+)", \{\s+enumerable: true,\s+get: function\(\) \{\s+return ([\w$]+);\s+\}\s+\}\);$/gm;

/** The bundler writes a getter of six lines for each export of a CommonJS chunk. Constants need none. */
export const plainExports: Plugin = {
  name: 'plain-exports',
  generateBundle(_, files) {
    for (const file of Object.values(files)) {
      if (file.type !== 'chunk') continue;
      const declared = file.code.matchAll(
        /^(?:const|(?:async )?function\*?|var(?= \S+ = class)) ([\w$]+)/gm,
      );
      const constants = new Set([...declared].map(([, name]) => name));
      file.code = file.code.replace(GETTER, (getter, name: string, local: string) =>
        constants.has(local) ? `exports.${name} = ${local};` : getter,
      );
    }
  },
};

const BUILT_IN = '\0built-in/';

/**
 * An `import` of a module of Node.js evaluates all its lazy exports and takes a turn through the
 * loader, which together is a twentieth of a node's start. So the chunks only pick what they use.
 */
export const pickedBuiltIns: Plugin = {
  name: 'picked-built-ins',
  generateBundle(_, files) {
    for (const file of Object.values(files))
      if (file.type === 'chunk')
        file.code = file.code.replace(
          /^import (\{.+\}|[\w$]+) from ("node:.+");$/gm,
          (_all, names: string, id: string) =>
            `const ${names.replaceAll(' as ', ': ')} = process.getBuiltinModule(${id});`,
        );
  },
};

/**
 * Lets bundled CommonJS packages get Node's modules without `require`. Its substitute needs
 * `import.meta.url`, which a user's CommonJS bundle of our files does not have.
 */
export const builtIns: Plugin = {
  name: 'built-ins',
  resolveId: {
    filter: { id: /^[^.]/ },
    handler: (id, _, { kind }) =>
      kind === 'require-call' && isBuiltin(id) ? BUILT_IN + id.replace(/^node:/, '') : null,
  },
  load: {
    filter: { id: new RegExp(`^${BUILT_IN}`) },
    handler: (id) =>
      `module.exports = process.getBuiltinModule('node:${id.slice(BUILT_IN.length)}');`,
  },
};

/** hyperid falls back on the package `buffer` in browsers. It would add 50 kB. */
export const noBufferPackage: Plugin = {
  name: 'no-buffer-package',
  resolveId: {
    filter: { id: /^buffer\/$/ },
    handler(_, importer) {
      return this.resolve('buffer', importer, { kind: 'require-call' });
    },
  },
};

interface Program {
  readonly source: string;
  /** For the licences and the SBOM. */
  readonly moduleIds: readonly string[];
}

/** @param within The programs that are being bundled, since one may embed another. */
async function bundleProgram(name: string, within: readonly string[]): Promise<Program> {
  if (within.includes(name)) throw new Error(`the program ${name} would contain itself`);
  const { output } = await build({
    input: join(FOLDER, `${name}.ts`),
    platform: 'node',
    plugins: [noBufferPackage, embedded([...within, name])],
    write: false,
    // A thread's program lies in memory several times: as a module, as a string, and in the thread.
    output: { format: 'cjs', strict: true, codeSplitting: false, comments: false, minify: MINIFY },
  });
  const [{ code, moduleIds }] = output;
  // It runs as a script, whose top level is the global scope. A minified name such as `gc` would
  // collide there with a global that a flag of Node.js adds.
  return { source: inAscii(`(()=>{${code}\n})();`), moduleIds };
}

const programs = new Map<string, Promise<Program>>();

/** Bundles `src/embedded/NAME.ts` once for all outputs of a build. */
function programOf(name: string): Promise<Program> {
  const program = programs.get(name) ?? bundleProgram(name, []);
  programs.set(name, program);
  return program;
}

/** Provides `#embedded/NAME` to the tests, and to programs that embed another. */
export function embedded(within: readonly string[] = []) {
  return {
    name: 'embedded',
    enforce: 'pre' as const, // Vite would follow `imports` to what was built last
    resolveId: {
      filter: { id: new RegExp(`^${PREFIX}`) },
      handler: (id: string) =>
        id === `${PREFIX}page` ? PAGE_MODULE : VIRTUAL + id.slice(PREFIX.length),
    },
    load: {
      filter: { id: new RegExp(`^${VIRTUAL}`) },
      async handler(id: string): Promise<string> {
        const { source } = await bundleProgram(id.slice(VIRTUAL.length), within);
        return `export const source = ${JSON.stringify(source)};`;
      },
    },
  };
}

/** An expression for this text. The node's thread is a third copy of the protocols, which few load. */
const packed = (text: string): string =>
  `process.getBuiltinModule('node:zlib').brotliDecompressSync(Buffer.from('${brotliCompressSync(text).toString('base64')}', 'base64')).toString()`;

const NAMES = readdirSync(FOLDER)
  .filter((file) => /^[\w-]+\.ts$/.test(file)) // no declarations, and nothing that an editor or macOS has left
  .map((file) => file.replace(/\.ts$/, ''));

/**
 * Provides `#embedded/NAME` to the package's bundles. Both module formats load the node's thread
 * and the page from one file each in `dist/embedded`. The other programs are inlined.
 * Modules that only `tsc` compiled find all of them there, through `imports` in package.json.
 */
export function embeddedFiles({ writes }: { readonly writes: boolean }): Plugin {
  const { resolveId, load } = embedded();
  return {
    name: 'embedded-files',
    resolveId: {
      filter: resolveId.filter,
      handler: (id) =>
        IN_FILES.includes(id.slice(PREFIX.length))
          ? { id: `../embedded/${id.slice(PREFIX.length)}.cjs`, external: 'absolute' }
          : resolveId.handler(id),
    },
    load,
    async generateBundle() {
      if (!writes) return;
      for (const name of NAMES) {
        const text = (await programOf(name)).source;
        const source = `exports.source = ${IN_FILES.includes(name) ? packed(text) : JSON.stringify(text)};\n`;
        this.emitFile({ type: 'asset', fileName: `embedded/${name}.cjs`, source });
      }
    },
  };
}

/** The modules in all embedded programs. */
export const embeddedModules = async (): Promise<string[]> =>
  (await Promise.all(NAMES.map(programOf))).flatMap(({ moduleIds }) => moduleIds);

/** The folders of the packages that these modules belong to. */
export function packageFolders(moduleIds: readonly string[]): string[] {
  const folders = moduleIds.flatMap(
    (id) => /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(id)?.[0] ?? [],
  );
  return [...new Set(folders)].sort();
}

/** The name, version and licence of each package that these modules belong to. */
export function licenceTexts(moduleIds: readonly string[]): string[] {
  return packageFolders(moduleIds).map((folder) => {
    const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
      name: string;
      version: string;
    };
    const licence = readdirSync(folder).find((file) => /^licen[cs]e/i.test(file));
    if (licence === undefined)
      throw new Error(`${name} is bundled and has no file with its licence`);
    return `${name} ${version}\n\n${readFileSync(join(folder, licence), 'utf8').trim()}\n`;
  });
}

/** Lists the packages and copyright notices that have the same terms above one copy of those. */
export function withSharedTerms(licences: readonly string[]): string[] {
  const notices = new Map<string, string>();
  for (const licence of licences) {
    const [notice = '', ...terms] = licence.split(/^(?=Permission (?:is hereby|to use))/m);
    const text = terms.join('').replace(/(?<=\S)\n(?=\S)/g, ' ');
    notices.set(text, `${notices.get(text) ?? ''}${notice.trimEnd()}\n\n`);
  }
  return [...notices].map(([terms, notice]) => notice + terms);
}

/** The licences of all bundled packages, which must go where their code goes. */
export const licences: Plugin = {
  name: 'licences',
  async generateBundle(_, files) {
    const ids = Object.values(files).flatMap((file) => ('moduleIds' in file ? file.moduleIds : []));
    const texts = licenceTexts([...ids, ...(await embeddedModules())]);
    this.emitFile({
      type: 'asset',
      fileName: 'THIRD-PARTY-LICENSES.txt',
      source: withSharedTerms(texts).join(`\n${'-'.repeat(80)}\n\n`),
    });
  },
};
