import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Plugin, build } from 'rolldown';

const PREFIX = '#embedded/';
/** Marks a module that is no file, by the convention of Rollup and Vite. */
const VIRTUAL = '\0embedded/';
const FOLDER = join(import.meta.dirname, 'src/embedded');

/**
 * A thread's program lies in memory several times: as a module, as a string, and in the thread.
 * Functions and classes keep their names for stack traces.
 */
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

/** The modules inside each embedded program, for `licences`. */
const embeddedModules = new Map<string, readonly string[]>();

/** The names by which the programs in `src/embedded` are imported. */
export const embeddedPrograms: Readonly<Record<string, string>> = Object.fromEntries(
  readdirSync(FOLDER)
    .filter((file) => !file.endsWith('.d.ts'))
    .map((file) => file.replace(/\.ts$/, ''))
    .map((name) => [name, PREFIX + name]),
);

/**
 * Provides `#embedded/NAME` to the bundles and the tests. Files that only `tsc` compiled find it in
 * `dist/embedded`, through `imports` in package.json.
 *
 * @param within The programs that are being bundled, since one may embed another.
 */
export function embedded(within: readonly string[] = []) {
  return {
    name: 'embedded',
    enforce: 'pre' as const, // Vite would follow `imports` to what was built last
    resolveId: (id: string) => (id.startsWith(PREFIX) ? VIRTUAL + id.slice(PREFIX.length) : null),
    async load(id: string): Promise<string | null> {
      if (!id.startsWith(VIRTUAL)) return null;
      const name = id.slice(VIRTUAL.length);
      if (within.includes(name)) throw new Error(`the program ${name} would contain itself`);
      const { output } = await build({
        input: join(FOLDER, `${name}.ts`),
        platform: 'node',
        plugins: [embedded([...within, name])],
        write: false,
        output: {
          format: 'cjs',
          strict: true,
          codeSplitting: false,
          comments: false,
          minify: MINIFY,
        },
      });
      const [{ code, moduleIds }] = output;
      embeddedModules.set(
        id,
        moduleIds.flatMap((inner) => embeddedModules.get(inner) ?? [inner]),
      );
      return `export const source = ${JSON.stringify(inAscii(code))};`;
    },
  };
}

/** The name, version and licence of each package that these modules belong to. */
export function licenceTexts(moduleIds: readonly string[]): string[] {
  const folders = moduleIds
    .flatMap((id) => embeddedModules.get(id) ?? [id])
    .flatMap((id) => /^.*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(id)?.[0] ?? []);
  return [...new Set(folders)].sort().map((folder) => {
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

/** The licences of all bundled packages, which must go where their code goes. */
export const licences: Plugin = {
  name: 'licences',
  generateBundle(_, files) {
    const texts = licenceTexts(
      Object.values(files).flatMap((file) => (file.type === 'chunk' ? file.moduleIds : [])),
    );
    if (texts.length === 0) return;
    this.emitFile({
      type: 'asset',
      fileName: 'THIRD-PARTY-LICENSES.txt',
      source: texts.join(`\n${'-'.repeat(80)}\n\n`),
    });
  },
};
