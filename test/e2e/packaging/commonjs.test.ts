import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { ROOT } from '../../support/source.ts';
import { ROOMY } from '../../support/roomy.ts';

/**
 * Runs the body of an async function in a Node whose `require` cannot load ES modules, as Jest's
 * cannot. So `require` gets the CommonJS build, and `import` the other one.
 */
async function run(body: string): Promise<unknown> {
  const program = `
    const only = { name: 'only', bind: '127.0.0.1:0', preset: 'loopback', voters: ['only'] };
    (async () => { ${body} })().then((result) => console.log(JSON.stringify(result)));`;
  const args = ['--no-experimental-require-module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT });
  return JSON.parse(stdout);
}

it('every entry exports the same names as CommonJS', async () => {
  const entries = Object.keys(manifest.exports)
    .filter((path) => !path.endsWith('.json'))
    .map((path) => `bellwether${path.slice(1)}`);
  const [required, imported] = await run(`
    const entries = ${JSON.stringify(entries)};
    const names = (module) => Object.keys(module).sort();
    const imported = await Promise.all(entries.map((entry) => import(entry)));
    return [entries.map((entry) => names(require(entry))), imported.map(names)];`);
  expect(required).toEqual(imported);
  expect(required[0]).toContain('createNode');
});

it(
  'the CommonJS build leads, and finds the scenarios of the simulator',
  { tags: 'slow' },
  async () => {
    const result = await run(`
    const node = await require('bellwether').createNode({ ...only, ...${JSON.stringify(ROOMY)}, onOverrun: 'exit' });
    const lease = await node.campaign('job');
    const { held } = lease;
    await lease.release();
    await node.close();
    const { simulate } = require('bellwether/sim');
    const { runs } = await simulate({ scenario: 'crash-leader', resources: {}, job: () => {} });
    return [held, runs.length > 0];`);
    expect(result).toEqual([true, true]);
  },
);

it('`instanceof BellwetherError` holds across both builds, and only for its errors', async () => {
  const result = await run(`
    const [one, other] = [require('bellwether'), await import('bellwether')];
    const errorOf = (build) => build.createNode({ leaseMs: 'long' }).catch((error) => error);
    class Special extends one.BellwetherError {}
    return {
      twoClasses: one.BellwetherError !== other.BellwetherError,
      across: [
        (await errorOf(one)) instanceof other.BellwetherError,
        (await errorOf(other)) instanceof one.BellwetherError,
        new Special('ERR_BUSY', '') instanceof Special,
      ],
      others: [
        ...[new Error(), null, 'text'].map((value) => value instanceof one.BellwetherError),
        (await errorOf(one)) instanceof Special,
      ],
    };`);
  expect(result).toEqual({
    twoClasses: true,
    across: [true, true, true],
    others: [false, false, false, false],
  });
});

it('`ERR_BIND` says if another copy of the library in this process holds the port', async () => {
  const [whileOpen, afterwards] = await run(`
    const [one, other] = [require('bellwether'), await import('bellwether')];
    const first = await one.createNode(only);
    const bind = first.self.address;
    const attempt = () => other.createNode({ ...only, bind }).catch(({ message }) => message);
    const whileOpen = await attempt();
    await first.close();
    const socket = require('node:dgram').createSocket('udp4');
    await new Promise((bound) => socket.bind(Number(bind.split(':')[1]), '127.0.0.1', bound));
    const afterwards = await attempt();
    socket.close();
    return [whileOpen, afterwards];`);
  expect(whileOpen).toContain('another node in this process holds the port');
  expect(afterwards).toMatch(/: EADDRINUSE: another process .* multiProcess: true.*127.0.0.1:0/);
});

it('each file of the CommonJS build reads the busiest globals once, because Jest makes that slow', () => {
  const folder = join(ROOT, 'dist/cjs');
  const files = readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'));
  const busy = files.filter((text) => text.includes('Math.'));
  expect(busy.length).toBeGreaterThan(0);
  for (const text of busy) {
    const names = /^const \{([^}]*)\} = globalThis;/m.exec(text)![1].match(/\w+/g);
    expect(names).toEqual(expect.arrayContaining(['Infinity', 'Map', 'Math']));
    // A test may fake these after it has loaded the library.
    expect(
      names.filter((name) => /^(Date|performance|process|queue|set|clear)/.test(name)),
    ).toEqual([]);
  }
});

it("in a context of its own, as under Jest, the library knows Node's errors for errors", async () => {
  const [inside, outside] = await run(`
    const context = vm.createContext();
    const own = vm.runInContext('Object.getOwnPropertyNames(globalThis)', context);
    for (const name of Object.getOwnPropertyNames(globalThis))
      if (!own.includes(name)) context[name] = globalThis[name];
    const loaded = new Map();
    function load(file) {
      if (loaded.has(file)) return loaded.get(file).exports;
      const [module, folder] = [{ exports: {} }, path.dirname(file)];
      loaded.set(file, module);
      const names = ['module', 'exports', 'require', '__filename', '__dirname'];
      const requireHere = (id) => (id.startsWith('.') ? load(path.join(folder, id)) : require(id));
      const code = vm.compileFunction(fs.readFileSync(file, 'utf8'), names, { parsingContext: context });
      code(module, module.exports, requireHere, file, folder);
      return module.exports;
    }
    const options = { ...only, keyFile: 'package.json/key', maxBlockMs: false };
    const messageOf = (build) => build.createNode(options).catch(({ message }) => message);
    return [await messageOf(load(require.resolve('bellwether'))), await messageOf(require('bellwether'))];`);
  expect(outside).toContain('ENOTDIR');
  expect(inside).toBe(outside);
});
