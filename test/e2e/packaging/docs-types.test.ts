import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { APPLICATION, SCRIPTS, WITH_EXAMPLES, read } from '../../support/manual.ts';
import { ROOT } from '../../support/source.ts';

/** What a snippet may use without defining or importing it. */
const CONTEXT = `
declare const node: import('bellwether').ClusterNode;
declare const lease: import('bellwether').Lease;
declare const cluster: import('bellwether/testing').TestCluster;
declare const pool: import('pg').Pool;
declare const vi: typeof import('vitest').vi;
declare const createTestCluster: typeof import('bellwether/testing').createTestCluster;
declare const voters: string[], seeds: string[], meters: string[], sheets: string[];
declare const tenants: { id: string; cron: string }[];
declare const redlock: { using<T>(keys: string[], ms: number, work: (signal: AbortSignal) => T): T };
declare function clusterOptions(): import('bellwether').NodeOptions;
declare module '@nestjs/common';
declare module '$app/env';
declare module 'nitro';
interface ImportMeta { prerender?: boolean }
declare module 'node:sqlite';
declare module 'drizzle-orm';
declare module 'drizzle-orm/node-postgres';
declare module '@prisma/adapter-pg';
declare module '@prisma/client';
declare module 'mysql2/promise';
declare module 'knex';
declare module 'kysely';
declare module 'sequelize';
declare module 'typeorm';
declare module 'postgres';
${[
  'createNode',
  'initCluster',
  'FencingGate',
  'fencedTransaction',
  'fenceHeaders',
  'checkFenceHeader',
]
  .map((name) => `declare const ${name}: typeof import('bellwether').${name};`)
  .join('\n')}
declare function importOrders(cursor: string | null, options: object): Promise<string | null>;
declare function createBot(): { start(): Promise<void>; stop(): Promise<void> };
${APPLICATION.map((name) => `declare function ${name}(...all: unknown[]): Promise<number>;`).join('\n')}
`;

const compilerOptions = {
  target: 'es2023',
  lib: ['es2023', 'esnext.disposable'],
  module: 'preserve',
  moduleDetection: 'force',
  types: ['node'],
  strict: true,
  exactOptionalPropertyTypes: true, // as after `tsc --init`
  skipLibCheck: true,
  noEmit: true,
};

it('every script in the manual has the right types for the built package', () => {
  // Inside the package, `bellwether` means the files that were built.
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  const folder = mkdtempSync(join(ROOT, 'build/manual-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'context.d.ts'), CONTEXT);
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  for (const { page, line, label, text } of SCRIPTS) {
    const name = label.includes('.') ? label.replace(/js$/, 'ts') : `line-${line}.ts`;
    const path = join(folder, page, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  writeFileSync(join(folder, 'planted.ts'), 'node.leed();');
  const { stdout } = spawnSync('npx', ['tsc', '-p', folder], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  // Most examples are JavaScript, so they may have an implicit `any` (TS70xx).
  const errors = stdout.split('\n').filter((line) => /error TS(?!70\d\d)/.test(line));
  expect(errors).toEqual([expect.stringContaining('planted.ts')]);
});

it("the built declarations have an example for each call in the README's table", () => {
  const table = /## Which call fits\n(.*?)\n## /s.exec(read('README.md'))[1];
  const calls = [...table.matchAll(/\[`(?:node\.)?(\w+)`/g)].map(([, name]) => name);
  const shown = WITH_EXAMPLES.flatMap((path) => [
    ...read(`dist/${path.replace(/ts$/, 'd.ts')}`).matchAll(
      /@example.*?\*\/\s*(?:export declare function )?(\w+)/gs,
    ),
  ]).map(([, name]) => name);
  expect(calls.length).toBeGreaterThanOrEqual(7);
  expect(shown).toEqual(expect.arrayContaining(calls));
});

it('the built declarations compile with target es2021 and without skipLibCheck', () => {
  mkdirSync(join(ROOT, 'build'), { recursive: true });
  const folder = mkdtempSync(join(ROOT, 'build/declarations-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const options = { target: 'es2021', module: 'nodenext', types: ['node'], strict: true };
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({ compilerOptions: { ...options, skipLibCheck: false, noEmit: true } }),
  );
  const user = `
    export * as library from 'bellwether';
    export * as sim from 'bellwether/sim';
    export * as testing from 'bellwether/testing';
    import type { ClusterNode } from 'bellwether';
    import { registerMetrics } from 'bellwether/metrics';
    import { type OpenMetricsContentType, Registry } from 'prom-client';
    declare const node: ClusterNode;
    registerMetrics(node, new Registry());
    registerMetrics(node, new Registry<OpenMetricsContentType>());`;
  for (const file of ['user.mts', 'user.cts']) writeFileSync(join(folder, file), user);
  const { stdout, status } = spawnSync('npx', ['tsc', '-p', folder], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  expect({ stdout, status }).toEqual({ stdout: '', status: 0 });
});
