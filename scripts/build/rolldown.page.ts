import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { transformSync } from 'esbuild';
import { type OutputChunk, type Plugin, type RolldownOptions, build } from 'rolldown';
import { PAGE_MODULE, licenceTexts, withSharedTerms } from './rolldown.plugins.ts';
import { sbom } from './rolldown.sbom.ts';
import {
  withoutAdvice,
  withoutMessageTexts,
  withoutSchemaTexts,
  withoutSnapshots,
} from './rolldown.unread.ts';
import { ROOT } from './root.ts';

const WEB = join(ROOT, 'web');
const SCENARIOS = join(ROOT, 'sim/scenarios');
const PAGE_MAX_BYTES = 1_000_000;

const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(ending) && !basename(file).startsWith('.'))
    .sort()
    .map((file) => readFileSync(join(folder, file), 'utf8'));

/** The playground needs no files beside it. */
function scenarios(): string {
  const all = filesIn(SCENARIOS, '.json').map((text): object => ({
    ...JSON.parse(text),
    $schema: undefined,
  }));
  return JSON.stringify(gzipSync(JSON.stringify(all)).toString('base64'));
}

const FONT = fileURLToPath(
  import.meta.resolve('@fontsource-variable/inter/files/inter-latin-wght-normal.woff2'),
);

function styles(): string {
  const font = `url(data:font/woff2;base64,${readFileSync(FONT, 'base64')})`;
  const fontFace = `@font-face { font-family: Inter; font-weight: 100 900; src: ${font}; }`;
  return (
    fontFace +
    transformSync(filesIn(WEB, '.css').join(''), { loader: 'css', minifyWhitespace: true }).code
  );
}

/** One HTML text with the script, all styles and the licences in it. */
function htmlOf({ code, moduleIds }: OutputChunk, scenariosJson: string): string {
  // Either sequence would change where the HTML parser ends the script.
  const script = code.replace(/<(?=\/script|!--)/gi, '\\x3c');
  const parts: Readonly<Record<string, string>> = {
    SCRIPT_HASH: createHash('sha256').update(script).digest('base64'),
    STYLES: `<style>${styles()}</style>`,
    SCENARIOS: `<script type="application/json" id="scenarios">${scenariosJson}</script>`,
    SCRIPT: `<script type="module">${script}</script>`,
    LICENCES: `<!--\n${withSharedTerms(licenceTexts([...moduleIds, FONT]))
      .join('\n')
      .replace(/--!?>/g, '->')}-->`,
  };
  return readFileSync(join(WEB, 'index.html'), 'utf8').replace(
    /(?:<!-- )?@([A-Z_]+)@(?: -->)?/g,
    (_all, name: string) => parts[name]!,
  );
}

const INPUT = {
  input: 'web/main.tsx',
  platform: 'browser',
  tsconfig: 'web/tsconfig.json',
  transform: { target: 'es2025' }, // not every browser can parse `using`
  treeshake: { moduleSideEffects: [{ test: /polyfills\.ts$/, sideEffects: true }] },
} satisfies RolldownOptions;
const OUTPUT = { minify: true, comments: false, codeSplitting: false };
const UNREAD = [withoutMessageTexts, withoutSchemaTexts, withoutSnapshots, withoutAdvice];

const withoutPlayground: Plugin = {
  name: 'without-playground',
  load: {
    filter: { id: /[\\/]playground\.tsx$/ },
    handler: () => 'export const Playground = null;',
  },
};

/** The page for reports and live clusters. They need no simulator, which is most of the script. */
async function viewer(): Promise<string> {
  const plugins = [withoutPlayground, ...UNREAD];
  const { output } = await build({ ...INPUT, plugins, output: OUTPUT, write: false });
  return htmlOf(output[0], '[]');
}

/** Replaces the bundle by one HTML file. */
const oneFile: Plugin = {
  name: 'one-file',
  async generateBundle(_, files) {
    const [chunk, ...others] = Object.values(files);
    if (chunk?.type !== 'chunk' || others.length > 0) throw new Error('the page must be one chunk');
    delete files[chunk.fileName];
    const source = htmlOf(chunk, scenarios());
    const bytes = Buffer.byteLength(source);
    if (bytes > PAGE_MAX_BYTES) throw new Error(`the page has ${bytes} bytes, more than 1 MB`);
    this.emitFile({ type: 'asset', fileName: 'index.html', source });
    // The package has only this form. As a module, it gets into a user's bundle.
    const both = brotliCompressSync(`${await viewer()}\0${source}`);
    mkdirSync(dirname(PAGE_MODULE), { recursive: true });
    writeFileSync(PAGE_MODULE, `exports.source = "${both.toString('base64')}";\n`);
  },
};

export const page: RolldownOptions = {
  ...INPUT,
  plugins: [sbom('page', async () => [FONT]), ...UNREAD, oneFile],
  output: { ...OUTPUT, dir: 'dist/web', cleanDir: true },
};
