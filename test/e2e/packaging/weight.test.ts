import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Script, createContext } from 'node:vm';
import { beforeAll, describe, expect, it } from 'vitest';
import { ROOMY } from '../../support/roomy.ts';
import { ROOT, visibleFilesIn } from '../../support/source.ts';

/** Says what it has loaded after the import, and again after it has taken a lock. Its argument has options. */
const SERVICE = `
  import { Session } from 'node:inspector';

  // The first call of any of these loads ICU's data: 12 MB.
  const icu = [];
  function watch(owner, name) {
    const note = (call) => (...args) => (icu.push(name), Reflect[call](...args));
    owner[name] = new Proxy(owner[name], { apply: note('apply'), construct: note('construct') });
  }
  for (const { prototype } of [Number, BigInt, Date, String, Array])
    for (const name of Object.getOwnPropertyNames(prototype))
      if (/locale/i.test(name)) watch(prototype, name);
  for (const name of Object.getOwnPropertyNames(Intl)) watch(Intl, name);

  const scripts = [];
  const session = new Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => scripts.push(params.url));
  session.post('Debugger.enable');
  scripts.length = 0;
  const loaded = () => structuredClone({ icu, scripts });

  const { createNode } = await import('bellwether');
  const imported = loaded();
  const keys = [new Uint8Array(32).map((_, i) => i * 7)];
  const node = await createNode({ name: 'a', voters: ['a'], bind: '127.0.0.1:0', ...${JSON.stringify(ROOMY)}, keys, ...JSON.parse(process.argv[1]) });
  await node.withLock('x', () => {});
  const started = loaded();
  await node.close();
  console.log(JSON.stringify({ imported, started }));`;

/**
 * The source files and packages in these bundles, from the comment that precedes each. For a file
 * in `src/`, the build leaves out that folder and the extension.
 */
const modulesIn = (scripts: string[]): string[] =>
  scripts
    .filter((url) => url.includes('/dist/'))
    .flatMap((url) => [...readFileSync(new URL(url), 'utf8').matchAll(/^\/\/ (\w\S+)$/gm)])
    .map(([, path]) => (/\.[cm]?[jt]s$/.test(path!) ? path! : `src/${path}.ts`));

describe('a service', () => {
  const serve = async (options: object) => {
    const args = ['--input-type=module', '--eval', SERVICE, JSON.stringify(options)];
    return JSON.parse((await promisify(execFile)(process.execPath, args, { cwd: ROOT })).stdout);
  };
  let imported, started;
  // The inspector sees only its own thread.
  beforeAll(async () => void ({ imported, started } = await serve({ maxBlockMs: false })));

  it("by default leaves the protocols, the unpacking and Node's lexer to the node's thread", async () => {
    const { icu, scripts } = (await serve({})).started;
    const files = scripts.flatMap((url) => url.split('/dist/').slice(1));
    expect(files.sort()).toEqual(['embedded/node.js', 'index.js', 'lib/api.js', 'lib/thread.js']);
    expect(modulesIn(scripts)).not.toContain('src/election/election.ts');
    expect([...icu, ...scripts.filter((url) => /node:zlib$|lexer/.test(url))]).toEqual([]);
  });

  it('with a logger loads one more file, and still not the protocols', async () => {
    const program = SERVICE.replace(
      'keys, ...',
      'keys, logger: { debug() {}, info() {}, warn() {}, error() {} }, ...',
    );
    const args = ['--input-type=module', '--eval', program, '{}'];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT });
    const files = JSON.parse(stdout).started.scripts.flatMap((url) =>
      url.split('/dist/lib/').slice(1),
    );
    expect(files.sort()).toEqual(['api.js', 'log.js', 'thread.js']);
  });

  it('does not load ICU', () => {
    expect(started.icu).toEqual([]);
  });

  it('loads nothing that only the command line or the simulator needs', () => {
    const modules = modulesIn(started.scripts);
    expect(modules).toContain('src/election/election.ts');
    expect(modules.filter((path) => !/^(src|node_modules)\//.test(path))).toEqual([]);
    const forCommands = /node_modules\/(commander|pino|prom-client|log-update|buffer)\//;
    expect(modules.filter((path) => forCommands.test(path))).toEqual([]);
    expect(started.scripts).toContain('node:dgram');
    const unused = ['node:http', 'node:readline', 'node:zlib'];
    expect(started.scripts.filter((url) => unused.includes(url))).toEqual([]);
  });

  it('loads the protocols only with its first node, and from few files', () => {
    expect(modulesIn(imported.scripts)).not.toContain('src/election/election.ts');
    expect(started.scripts.filter((url) => url.includes('/dist/')).length).toBeLessThanOrEqual(5);
  });
});

it('the package has the licence of each package that it bundles', () => {
  const licences = readFileSync(join(ROOT, 'dist/THIRD-PARTY-LICENSES.txt'), 'utf8');
  for (const name of ['commander', 'croner', 'hyperid', 'msgpackr', 'pino', 'valibot'])
    expect(licences).toMatch(new RegExp(`^${name} \\d+\\.\\d+\\.\\d+\\n\\n.`, 'm'));
});

it.each(
  visibleFilesIn(join(ROOT, 'src/startup/embedded')).filter((file) => !file.endsWith('.d.ts')),
)('the embedded program %s declares no globals', (file) => {
  const { source } = createRequire(import.meta.url)(`#embedded/${file.replace(/\.ts$/, '')}`);
  // A script declares its globals before its first statement runs, and cannot declare a `const` twice.
  const script = new Script(`throw 'declared';${source}`);
  const context = createContext();
  for (let run = 0; run < 2; run += 1)
    expect(() => script.runInContext(context)).toThrow(/^declared$/);
  expect(Object.keys(context)).toEqual([]);
});
