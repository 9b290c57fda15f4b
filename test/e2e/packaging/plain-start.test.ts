import { execFile } from 'node:child_process';
import { isAscii } from 'node:buffer';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, it } from 'vitest';
import { ROOMY } from '../../support/roomy.ts';
import { ROOT } from '../../support/source.ts';

/** Two members with a key meet. It prints the scripts that they load, and the patterns that they build. */
const SERVICE = `
  import { Session } from 'node:inspector';

  const [scripts, patterns] = [[], []];
  globalThis.RegExp = new Proxy(RegExp, {
    construct: (target, args) => (patterns.push(String(args[0])), new target(...args)),
  });
  const session = new Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => scripts.push(params.url));
  session.post('Debugger.enable');

  const { createNode } = await import('bellwether');
  const keys = [new Uint8Array(32).map((_, i) => i * 7)];
  const options = { bind: '127.0.0.1:0', ...${JSON.stringify(ROOMY)}, keys };
  const a = await createNode({ ...options, name: 'a' });
  const b = await createNode({ ...options, name: 'b', seeds: [a.members[0].address] });
  const files = scripts.filter((url) => url.includes('/dist/'));
  console.log(JSON.stringify({ files, patterns, members: b.members.length }));
  await Promise.all([a.close(), b.close()]);`;

let files, patterns, members;
beforeAll(async () => {
  const args = ['--input-type=module', '--eval', SERVICE];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT });
  ({ files, patterns, members } = JSON.parse(stdout));
});

// Nearly half of a start is V8's first pass over this code, whether it then runs or not.
it('a plain start loads three files, with at most 1.5 MB of ASCII', () => {
  const names = files.map((url) => url.split('/dist/').at(-1));
  expect(names).toEqual(['index.js', 'lib/api.js', 'lib/core.js']);
  const code = Buffer.concat(files.map((url) => readFileSync(new URL(url))));
  expect(code.length).toBeLessThanOrEqual(1_500_000);
  expect(isAscii(code)).toBe(true);
});

it('members meet without the patterns that mask secrets', () => {
  expect(members).toBe(2);
  expect(patterns.filter((pattern) => pattern.includes('bearer'))).toEqual([]);
});

it('the library has no `using`, which the webpack of Next.js cannot parse', () => {
  const bundles = globSync('dist/{*.js,cjs/*.cjs,lib/{api,core,storage,thread,sim}.js}', {
    cwd: ROOT,
  });
  expect(bundles).toContain('dist/lib/api.js');
  const hasUsing = (file) =>
    /^\s*(await )?using \w+ =/m.test(readFileSync(join(ROOT, file), 'utf8'));
  expect(bundles.filter(hasUsing)).toEqual([]);
});
