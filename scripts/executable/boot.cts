// The main script of the executable, and that of each of its threads. It loads the chunks of `dist`
// from the assets, each when it is first needed. `src/platform/installation.ts` is its other side.

const { posix } = process.getBuiltinModule('node:path');
const { Script } = process.getBuiltinModule('node:vm');
const sea = process.getBuiltinModule('node:sea') as unknown as {
  getAssetKeys(): string[];
  getRawAsset(key: string): ArrayBuffer;
};

const files = sea.getAssetKeys();
const bytesOf = (file: string): Buffer => Buffer.from(sea.getRawAsset(file));
const executable = { files, read: (file: string): string => bytesOf(file).toString() };
const loaded = new Map<string, { exports: unknown }>();

/** Each chunk is the text of a function, as `assets.ts` writes it. */
function load(file: string): unknown {
  const known = loaded.get(file);
  if (known !== undefined) return known.exports;
  const chunk = { exports: {}, executable };
  loaded.set(file, chunk);
  const cachedData = files.includes(`${file}.cache`) ? bytesOf(`${file}.cache`) : undefined;
  const script = new Script(executable.read(file), { filename: file, cachedData });
  const requireHere = (id: string): unknown =>
    id.startsWith('.') ? load(posix.join(file, '..', id)) : process.getBuiltinModule(id);
  script.runInThisContext()(chunk, chunk.exports, requireHere);
  return chunk.exports;
}

const part = /^--part=(guard|child|worker|explore-worker)$/.exec(process.argv[2] ?? '')?.[1];
if (part !== undefined) process.argv.splice(2, 1);
load(part === undefined ? 'dist/cli/main.js' : `dist/lib/${part}.js`);
