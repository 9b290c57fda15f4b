import { type Plugin, defineConfig } from 'vitest/config';
import { embedded } from './scripts/build/rolldown.plugins.ts';
import { plainExports } from './test/support/plain-exports.ts';
import { ProgressReporter } from './test/support/progress-reporter.ts';

/** A file of tests that are all slow, or need root, has such a name. `npm test` leaves it out. */
const LONG = '**/*.long.test.ts';

/** Virtual time. */
const unit = {
  maxWorkers: 2, // by default one less than there are processors
  testTimeout: 60_000,
  // Files share their process, so the source is loaded and optimised once. Restore what you change.
  isolate: false,
  restoreMocks: true,
  unstubEnvs: true,
  // Simulations make much short-lived garbage, and leave no core for threads that collect it.
  execArgv: ['--min-semi-space-size=32', '--max-semi-space-size=64', '--single-threaded-gc'],
};

/** Real processes, sockets and time, on the command line as it is built. */
const e2e = {
  globalSetup: ['test/support/build.ts'],
  testTimeout: 30_000,
  hookTimeout: 30_000,
  expect: { poll: { timeout: 15_000 } }, // the default of one second would time the machine
};

const WAIT_MS = 120_000;

/** `npm test` has to pass on a slow or busy machine, so its limits only end a test that hangs. */
const patient = {
  testTimeout: 600_000,
  hookTimeout: 600_000,
  expect: { poll: { timeout: WAIT_MS } },
  env: { TEST_WAIT_MS: String(WAIT_MS) },
};

/** These replace a module or the platform, or need modules that no test has used, so each needs a process. */
const ISOLATED = [
  'test/cli/{as-typed,windows,without-bash}.test.ts',
  'test/startup/refusals.test.ts',
];

/** Each of these keeps a core busy, and would starve the tests that wait. They run beside the unit tests. */
const BUSY = [
  'test/e2e/cli/{explore,page,sim}.long.test.ts',
  'test/e2e/library/testing-page.long.test.ts',
  'test/e2e/packaging/*.long.test.ts',
];

/**
 * These have leases of a second or less, or limit how long something may take. On a slow machine, a
 * neighbour that starts a few processes delays them too much, so they run one at a time. `*.` is
 * for the copies that `.ci/released` makes.
 */
const ALONE = [
  'test/e2e/cli/{,*.}{demo,exec,exec-checks,history,http,leases,playground-truth}.long.test.ts',
  'test/e2e/cli/{,*.}{released-commands,stopping,voters,voters-differ}.long.test.ts',
  'test/e2e/hosts/{,*.}{floating-address,hosts,sick-host,supervisors}.long.test.ts',
  'test/e2e/library/{,*.}{endings,postgres,predecessor,readme-service,upgrade}.long.test.ts',
];

const projects = [
  {
    ...unit,
    ...patient,
    name: 'unit',
    include: ['test/**/*.test.ts'],
    exclude: ['test/e2e/**', LONG, ...ISOLATED],
  },
  { ...unit, ...patient, name: 'unit-isolated', isolate: true, include: ISOLATED },
  {
    ...unit,
    // The tests of the API once more, with each node in its application's thread.
    name: 'unit-no-thread',
    env: { TEST_NO_THREAD: '1' },
    include: [
      'test/api/{leadership,jobs,notices,status}/**/*.test.ts',
      'test/api/maintenance/cordon.test.ts',
      'test/api/guest/{arguments,user-code}.test.ts',
      'test/api/cluster-node.test.ts',
      'test/node/{close,driver/leader-info,status,voters}.test.ts',
    ],
    exclude: [LONG, '**/fencing*.test.ts'],
  },
  { ...unit, name: 'unit-long', include: [`test/${LONG}`], exclude: ['test/e2e/**'] },
  {
    ...e2e,
    ...patient,
    name: 'e2e',
    setupFiles: [`${import.meta.dirname}/test/support/process-warnings.ts`],
    include: ['test/e2e/**/*.test.ts'],
    exclude: [LONG],
    maxWorkers: 5, // these do not mind busy cores
    sequence: { groupOrder: 1 },
  },
  { ...e2e, name: 'e2e-busy', include: BUSY, maxWorkers: 2, sequence: { groupOrder: 0 } },
  {
    ...e2e,
    name: 'e2e-long',
    include: [`test/e2e/${LONG}`],
    exclude: [...BUSY, ...ALONE],
    maxWorkers: 2, // on a slow machine, three keep both cores busy
    sequence: { groupOrder: 2 },
  },
  { ...e2e, name: 'e2e-alone', include: ALONE, maxWorkers: 1, sequence: { groupOrder: 3 } },
];

/** An embedded program changes with any file that it imports, which the cache would not notice. */
const uncachedPrograms: Plugin = {
  name: 'uncached-programs',
  configureVitest: ({ defineCacheKeyGenerator: defineKey }) =>
    defineKey(({ id }) => (id.includes('embedded/') ? false : undefined)),
};

/**
 * Most tests need neither a key nor a disk that lasts. Those of the defaults, the manual and
 * `deploy/` take these back with `withoutConsents`.
 */
const CONSENTS = { BELLWETHER_INSECURE: 'true', BELLWETHER_VOLATILE: 'true' };

const tags = [
  { name: 'slow', description: '`npm test` leaves it to `npm run test:slow`.' },
  { name: 'release', description: 'Only `.ci/run --release` runs it.' },
];

export default defineConfig({
  test: {
    // For `npm test` and its kin. `npx vitest run FILE` shows the files and all that they log.
    ...(process.env['npm_lifecycle_event']?.startsWith('test') && {
      reporters: [new ProgressReporter()],
    }),
    projects: projects.map((test) => ({
      plugins: [embedded(), uncachedPrograms, plainExports],
      test: {
        ...test,
        env: { ...CONSENTS, ...('env' in test && test.env) },
        tags,
        fsModuleCache: true,
      },
    })),
    // Counts what runs in the tests' own processes, and not in the programs or threads they start.
    coverage: {
      include: ['{src,cli,sim}/**/*.ts'],
      exclude: ['**/*.d.ts'],
      reporter: ['text-summary', 'html', 'json'],
      reportOnFailure: true,
    },
  },
});
