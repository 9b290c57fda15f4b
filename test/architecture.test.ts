import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { brokenRules } from './support/rules.ts';
import {
  ROOT,
  type Source,
  filesBelow,
  parseSource,
  reach,
  readSource,
  visibleFilesIn,
} from './support/source.ts';

const sources = new Map<string, Source>(
  ['src', 'sim', 'cli', 'web'].flatMap(filesBelow).map((path) => [path, readSource(path)]),
);

describe('the table of folders in architecture.md', () => {
  const page = readFileSync(join(ROOT, 'docs/internals/architecture.md'), 'utf8');
  const [table] = page.slice(page.indexOf('| Folder | Job | Imports |')).split('\n\n');
  const foldersIn = (cell: string): string[] =>
    [...cell.matchAll(/`([a-z]+)\/`/g)].map(([, folder]) => folder!);
  /** Each folder with those that it may import, the top layer first. */
  const layers = new Map(
    table!
      .split('\n')
      .slice(2)
      .map((row) => row.split('|'))
      .map(([, folder, , imports]) => [foldersIn(folder!)[0]!, foldersIn(imports!)]),
  );
  const folders = [...layers.keys()];
  const folderOf = (path: string): string | undefined => /^src\/([^/]+)\//.exec(path)?.[1];
  const crossings = [...sources.values()]
    .flatMap(({ path, imports }) =>
      imports.map(({ target, line }) => ({
        from: folderOf(path),
        to: folderOf(target) ?? target,
        where: `${path}:${line} imports ${target}`,
        isInside: target.startsWith('src/'),
      })),
    )
    .filter(({ from, to, isInside }) => from !== undefined && isInside && from !== to);

  it('has exactly the ten folders of src/', () => {
    const entries = visibleFilesIn(join(ROOT, 'src'));
    expect(folders).toHaveLength(10);
    expect(entries.sort()).toEqual([...folders, 'index.ts', 'tsconfig.core.json'].sort());
  });

  it('lets each folder import only from those below it', () => {
    for (const [folder, allowed] of layers)
      expect(folders.slice(folders.indexOf(folder) + 1), folder).toEqual(
        expect.arrayContaining(allowed),
      );
  });

  it('allows every import between the folders, also of types', () => {
    const forbidden = crossings.filter(({ from, to }) => !layers.get(from!)?.includes(to));
    expect(forbidden.map(({ where }) => where)).toEqual([]);
  });

  it('allows no import that the code does not need', () => {
    const unused = [...layers].flatMap(([folder, allowed]) =>
      allowed
        .filter((other) => !crossings.some(({ from, to }) => from === folder && to === other))
        .map((other) => `${folder} imports nothing of ${other}`),
    );
    expect(unused).toEqual([]);
  });

  it('is right that in api/ only fencing/ and metrics/ import platform/', () => {
    const importers = crossings
      .filter(({ from, to }) => from === 'api' && to === 'platform')
      .map(({ where }) => where.split('/')[2]!);
    expect([...new Set(importers)]).toEqual(['fencing', 'metrics']);
  });
});

describe('the source code', () => {
  it('follows the rules for imports and for the globals in pure code', () => {
    expect([...sources.values()].flatMap(brokenRules)).toEqual([]);
  });

  it('imports none of our tests, which the build would then ship', () => {
    const importers = [...sources.values()].filter(({ imports }) =>
      imports.some(({ target }) => target.startsWith('test/')),
    );
    expect(importers.map(({ path }) => path)).toEqual([]);
  });

  it('gives the simulator no access to sockets or to the machine, even through other files', () => {
    for (const entry of filesBelow('sim').filter((path) => !path.startsWith('sim/harness/'))) {
      // Only an `import()` may load files from sim/harness, the one place for files and threads.
      const reached = reach(entry, sources, ({ dynamic }) => !dynamic);
      for (const [target, path] of reached) {
        expect(
          target.startsWith('node:') ||
            target === 'src/platform/network/udp-socket.ts' ||
            target === 'src/platform/runtime.ts',
          path.join(' → '),
        ).toBe(false);
      }
    }
  });

  it('loads only these packages when a service imports the library', () => {
    const reached = reach(
      'src/index.ts',
      sources,
      ({ typeOnly, dynamic }) => !typeOnly && !dynamic,
    );
    const packages = [...reached.keys()]
      .filter((target) => !target.startsWith('src/') && !target.startsWith('node:'))
      .map((name) => name.split('/')[0]);
    expect([...new Set(packages)].sort((a, b) => (a! < b! ? -1 : 1))).toEqual([
      'croner',
      'fastest-levenshtein',
      'pure-rand',
    ]);
  });

  it('keeps the page away from services, and the modules of Node.js away from the page', () => {
    const reached = (entry: string, isPage = false): string[] => [
      ...reach(entry, sources, ({ typeOnly }) => !(isPage && typeOnly)).keys(),
    ];
    for (const entry of ['src/index.ts', 'src/api/metrics/metrics.ts'])
      expect(reached(entry).filter((path) => /^(web|sim|cli|src\/admin)\//.test(path))).toEqual([]);
    expect(reached('web/main.tsx', true).filter((path) => path.startsWith('node:'))).toEqual([]);
  });

  it('has no import cycle through an `import()`, which the linter would not see', () => {
    for (const { path, imports } of sources.values())
      for (const { target } of imports.filter(({ dynamic }) => dynamic))
        expect(
          reach(target, sources, () => true)
            .get(path)
            ?.join(' → '),
        ).toBeUndefined();
  });

  it('has no file that nothing imports', () => {
    const entries = [
      'src/index.ts',
      'src/admin/index.ts',
      'src/api/metrics/metrics.ts',
      ...filesBelow('src/startup/embedded'),
      'cli/bin.ts',
      'cli/demo/child.ts',
      'cli/exec/guard/guard.ts',
      'web/main.tsx',
      'sim/index.ts',
      'sim/testing/index.ts',
      'sim/harness/worker.ts',
      'sim/harness/explore-worker.ts',
    ];
    const reached = new Set(
      entries.flatMap((entry) => [...reach(entry, sources, () => true).keys()]),
    );
    expect([...sources.keys()].filter((path) => !reached.has(path))).toEqual([]);
  });
});

describe('the rules for the source code', () => {
  const complaints = (path: string, text: string): string[] => brokenRules(parseSource(path, text));

  it.each([
    [
      'src/election/x.ts',
      `import { Membership } from '../membership/membership.ts';`,
      'imports src/membership/membership.ts',
    ],
    [
      'src/membership/x.ts',
      `import type { Election } from '../election/election.ts';`,
      'imports src/election/election.ts',
    ],
    [
      'src/common/x.ts',
      `export * from '../transport/message-transport.ts';`,
      'imports src/transport/message-transport.ts',
    ],
    ['src/election/x.ts', `const dice = Math.random();`, 'uses Math.random'],
    ['src/exchange/history/x.ts', `const atMs = Date.now();`, 'uses Date.now'],
    ['src/exchange/history/x.ts', `const at = new Date();`, 'uses Date()'],
    ['src/common/x.ts', `export const f = async () => 1;`, 'uses async'],
    [
      'src/common/x.ts',
      `export function f(): Promise<void> { return null as never; }`,
      'uses Promise',
    ],
    [
      'src/api/cluster-node.ts',
      `const v = await import('valibot');`,
      'imports the package valibot',
    ],
    ['src/index.ts', `await import('../web/main.tsx');`, 'loads web/main.tsx'],
    ['src/admin/live/x.ts', `import type { Plan } from '../../../sim/index.ts';`, 'outside src/'],
    ['src/admin/page/x.ts', `type Plan = import('../../../sim/index.ts').Plan;`, 'sim/index.ts'],
    ['cli/x.ts', `import { h } from 'preact';`, 'imports the package preact'],
  ])('are broken by %s with %s', (path, text, complaint) => {
    expect(complaints(path, text).join('\n')).toContain(complaint);
  });

  it.each([
    [
      'src/election/x.ts',
      `// Date.now() and Math.random() are words of a comment\nexport const text = 'Promise of a Date';`,
    ],
    [
      'src/common/x.ts',
      `export interface Promised { readonly Date: number }\nexport const f = (x: { Date: number }): number => x.Date;`,
    ],
    [
      'src/election/x.ts',
      `import { assert } from '../common/assert.ts';\nassert(true, Math.max(1, 2).toString());`,
    ],
  ])('are kept by %s with %s', (path, text) => {
    expect(complaints(path, text)).toEqual([]);
  });
});

it('the linter finds a planted violation of each of its rules for imports and globals', () => {
  const planted = [
    ['src/common/a.ts', `export type { B } from './b.ts';`, 'no-cycle'],
    ['src/common/b.ts', `export type { A } from './a.ts';`, 'no-cycle'],
    ['src/common/default.ts', 'export default 1;', 'no-default-export'],
    ['src/election/now.ts', 'Date.now();', 'no-restricted-globals'],
    ['src/exchange/history/timer.ts', 'setTimeout(() => {});', 'no-restricted-globals'],
    ['sim/world/timer.ts', 'setTimeout(() => {});', 'no-restricted-globals'],
    ['sim/invariants/file.ts', `import 'node:fs';`, 'no-nodejs-modules'],
    ['src/node/host.ts', `await import('node:os');`, 'no-nodejs-modules'],
    ['src/startup/up.ts', `import '../../sim/run/run.ts';`, 'no-restricted-imports'],
    ['sim/udp.ts', `import '../src/platform/network/udp-socket.ts';`, 'no-restricted-imports'],
    ['sim/up.ts', `import '../cli/main.ts';`, 'no-restricted-imports'],
    ['cli/page.ts', `import '../web/main.tsx';`, 'no-restricted-imports'],
    ['web/node.ts', `export * from '../src/node/driver/driver.ts';`, 'no-restricted-imports'],
  ] as const;
  const cwd = mkdtempSync(join(tmpdir(), 'lint-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  copyFileSync(join(ROOT, '.oxlintrc.json'), join(cwd, '.oxlintrc.json'));
  for (const [path, text] of planted) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  const args = [join(ROOT, 'node_modules/oxlint/bin/oxlint'), '--format=json'];
  const { stdout } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  const found = JSON.parse(stdout).diagnostics.map(
    ({ filename, code }) => `${filename} ${/\((.*)\)/.exec(code)![1]}`,
  );
  expect(found.sort()).toEqual(planted.map(([path, , rule]) => `${path} ${rule}`).sort());
});
