import { relative, sep } from 'node:path';
import { type Plugin, defineConfig } from 'rolldown';
import manifest from './package.json' with { type: 'json' };
import { page } from './rolldown.page.ts';
import { embedded, embeddedPrograms, licences } from './rolldown.plugins.ts';

const installed = new RegExp(`^(${Object.keys(manifest.dependencies).join('|')})(/|$)`);

/**
 * The command line imports the files of the library and the simulator, which are in the package anyway. The one for
 * metrics is bundled all the same, because it needs prom-client, which only some services install.
 */
const sharedFiles: Plugin = {
  name: 'shared-files',
  async resolveId(source, importer, options) {
    const file = await this.resolve(source, importer, { ...options, skipSelf: true });
    const path = relative(import.meta.dirname, file?.id ?? '').replaceAll(sep, '/');
    if (!/^(src|sim)\//.test(path) || path === 'src/platform/metrics.ts') return file;
    return { id: `../${path.replace(/\.ts$/, '.js')}`, external: true };
  },
};

export default defineConfig([
  page,
  {
    input: embeddedPrograms,
    plugins: [embedded(), licences],
    output: { dir: 'dist/embedded', cleanDir: true },
  },
  {
    input: 'src/index.ts',
    platform: 'node',
    external: installed,
    plugins: [embedded()],
    output: { dir: 'dist', entryFileNames: '[name].js', chunkFileNames: '[name].js' },
  },
  // For loaders that cannot require an ES module, such as Jest's. Node's own require() can.
  {
    input: {
      index: 'src/index.ts',
      sim: 'sim/index.ts',
      metrics: 'src/platform/metrics.ts',
      testing: 'sim/testing/index.ts',
    },
    platform: 'node',
    external: [installed, ...Object.keys(manifest.peerDependencies)],
    plugins: [embedded()],
    output: {
      dir: 'dist/cjs',
      cleanDir: true,
      format: 'cjs',
      strict: true,
      comments: false,
      dynamicImportInCjs: false, // these loaders have no import() either
      entryFileNames: '[name].cjs',
      chunkFileNames: '[name].cjs',
    },
  },
  {
    input: ['cli/main.ts', 'cli/demo/child.ts', 'cli/exec/guard.ts'],
    platform: 'node',
    external: installed,
    plugins: [sharedFiles, licences],
    output: {
      dir: 'dist/cli',
      cleanDir: true,
      // All in one folder, so that child.js and guard.js lie beside whatever file starts them.
      entryFileNames: '[name].js',
      chunkFileNames: '[name].js',
    },
  },
]);
