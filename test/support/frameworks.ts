import { join } from 'node:path';
import { BLOCKS } from './manual.ts';
import { ROOT } from './source.ts';

/** Where .ci/frameworks.sh installs. Applications are built below it, to find its packages. */
export const INSTALLED = join(ROOT, 'build/frameworks');

export const printed = (name: string): string =>
  BLOCKS.find(({ page, label }) => page === 'docs/guides/frameworks.md' && label === name).text;

/**
 * The application's own job. With HOLD, it lasts until it is stopped, and then cleans up slowly.
 */
export const job = (version: number): string => `
  export async function sendReports(due: Date, signal: AbortSignal) {
    console.log('version ${version} reports for ' + due.toISOString());
    if (!process.env.HOLD) return;
    await new Promise((done) => signal.addEventListener('abort', done));
    await new Promise((done) => setTimeout(done, 100));
    console.log('cleaned up');
    throw signal.reason;
  }`;

/** The guide's files. The one that has the schedule gets the import of the job. */
const recipe = (withJob: string, from: string, ...others: string[]) => ({
  ...Object.fromEntries(['src/cluster-options.ts', ...others].map((name) => [name, printed(name)])),
  [withJob]: `import { sendReports } from '${from}';\n${printed(withJob)}`,
  'src/reports.ts': job(1),
});

const ROUTE = `
  import { clusterNode } from '../../cluster';
  export async function GET() {
    await (await clusterNode()).runSchedule('reports');
    return new Response('asked');
  }`;

/** The smallest application of each framework, in which a request for /run starts a run. */
export const APPLICATIONS = {
  next: {
    build: 'next build',
    files: {
      ...recipe('src/cluster.ts', './reports', 'src/instrumentation.ts'),
      'src/app/run/route.ts': `${ROUTE}\nexport const dynamic = 'force-dynamic';`,
      'next.config.mjs': `export default { turbopack: { root: ${JSON.stringify(INSTALLED)} } };`,
    },
  },
  nest: {
    build: 'tsc',
    files: {
      ...recipe('src/cluster.service.ts', './reports.js'),
      'src/main.ts': `
        import { Controller, Get, Module } from '@nestjs/common';
        import { NestFactory } from '@nestjs/core';
        import { ClusterService } from './cluster.service.js';
        @Controller()
        class Routes {
          constructor(readonly cluster: ClusterService) {}
          @Get('run')
          async run() {
            await this.cluster.node.runSchedule('reports');
            return 'asked';
          }
        }
        @Module({ providers: [ClusterService], controllers: [Routes] })
        class Shop {}
        await (await NestFactory.create(Shop)).enableShutdownHooks().listen(3000);`,
      'tsconfig.json': JSON.stringify({
        compilerOptions: {
          module: 'nodenext',
          types: ['node'],
          rootDir: 'src',
          outDir: 'dist',
          experimentalDecorators: true,
          emitDecoratorMetadata: true,
          skipLibCheck: true,
        },
      }),
    },
  },
  nitro: {
    build: 'nitro build --preset node-server',
    files: {
      ...recipe('src/cluster.ts', './reports', 'src/plugins/cluster.ts'),
      'src/routes/run/index.ts': `${ROUTE}\nexport default GET;`,
      'nitro.config.ts': `export default { serverDir: 'src', compatibilityDate: '2026-01-01' };`,
    },
  },
  sveltekit: {
    build: 'vite build',
    files: {
      ...recipe('src/cluster.ts', './reports', 'src/hooks.server.ts'),
      'src/routes/run/+server.ts': ROUTE,
      'src/app.html': '<head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body>',
      'tsconfig.json': '{ "extends": "$app/tsconfig" }',
      'vite.config.js': `
        import adapter from '@sveltejs/adapter-node';
        import { sveltekit } from '@sveltejs/kit/vite';
        export default { plugins: [sveltekit({ adapter: adapter() })] };`,
    },
  },
};
