import { readFileSync, readdirSync } from 'node:fs';
import { transformSync } from 'esbuild';
import { NODE_VERSION } from './downloads.ts';

const read = (file: string): string => readFileSync(file, 'utf8');
const filesIn = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => !name.startsWith('.'))
    .map((name) => `${folder}/${name}`);

/** Turns a chunk into the function that `boot.cts` calls. Node.js loads no ES module from assets. */
function asFunction(file: string): string {
  const { code } = transformSync(read(file).replace(/^#!.*/, ''), {
    sourcefile: file,
    format: 'cjs',
    supported: { 'dynamic-import': false },
    define: {
      'import.meta.executable': 'module.executable',
      // No such folder exists, so nothing on the disk is taken for a file of ours.
      'import.meta.url': JSON.stringify(`file:///dev/null/${file}`),
      __filename: JSON.stringify(`/dev/null/${file}`),
    },
  });
  return `(function (module, exports, require) {'use strict';${code}\n})`;
}

/** The code of the executable, by path. */
export function programAssets(): Map<string, string> {
  const files = ['dist', 'dist/cli', 'dist/lib', 'dist/embedded']
    .flatMap(filesIn)
    .filter((file) => /\.c?js$/.test(file));
  return new Map(files.map((file) => [file, asFunction(file)]));
}

/** The licences of all that the executable contains, beside our own. */
export function otherLicences(nodeLicence: string): string {
  const ofPage = /<!--\n([^]*)-->\s*<\/body>/.exec(
    read('dist/web/index.html').split('</script>').at(-1)!,
  )![1]!;
  const ofNode = `Node.js ${NODE_VERSION}\n\n${nodeLicence}`;
  return [read('dist/THIRD-PARTY-LICENSES.txt'), ofPage, ofNode].join(`\n${'-'.repeat(80)}\n\n`);
}

const BOOT = { loader: 'ts', banner: `'use strict';` } as const;

/** The files that the code reads, by path. */
export function dataAssets(licences: string): Map<string, string> {
  const scenarios = ['sim/scenarios', 'sim/bugs']
    .flatMap(filesIn)
    .filter((file) => file.endsWith('.json'));
  return new Map([
    ...['LICENSE', 'sim/scenario.schema.json', ...scenarios].map(
      (file) => [file, read(file)] as const,
    ),
    ['dist/THIRD-PARTY-LICENSES.txt', licences],
    ['boot.cjs', transformSync(read('scripts/executable/boot.cts'), BOOT).code],
  ]);
}
