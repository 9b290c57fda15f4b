import { type Plugin, defineConfig } from 'vitest/config';
import { embedded } from './scripts/build/rolldown.plugins.ts';
import { plainExports } from './test/support/plain-exports.ts';

/** A test that is slow or needs root has such a name. `npm test` leaves it out. */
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

/** Real processes, sockets and time: three files at a time, since they mostly wait, on the command line as it is built. */
const e2e = {
  globalSetup: ['test/support/build.ts'],
  maxWorkers: 3,
  sequence: { groupOrder: 1 },
  testTimeout: 30_000,
  hookTimeout: 30_000,
};

const WAIT_MS = 120_000;

/** `npm test` has to pass on a slow or busy machine, so its limits only end a test that hangs. */
const patient = {
  testTimeout: 600_000,
  hookTimeout: 600_000,
  expect: { poll: { timeout: WAIT_MS } },
  env: { TEST_WAIT_MS: String(WAIT_MS) },
};

/** These replace a module or the platform before the source is loaded, so each needs a process. */
const ISOLATED = ['test/cli/{as-typed,windows}.test.ts'];

/** Each of these computes for 2.5 s or more. `npm run test:fast` leaves them out. */
const HEAVY = [
  'test/{architecture,docs-examples}.test.ts',
  'test/admin/lease-api.test.ts',
  'test/common/address.test.ts',
  'test/election/{records-property,takeover}.test.ts',
  'test/guest/{blocked,user-code}.test.ts',
  'test/history/{night,notebook}.test.ts',
  'test/jobs/{bad-items,control-calls,controls,crashing-items,distribute,items-placement}.test.ts',
  'test/jobs/{locate,remove-schedule,schedule,schedule-steps,with-lock}.test.ts',
  'test/leadership/{campaigns,cordon,health,lease-record,order,pacer,sick-disks}.test.ts',
  'test/leadership/step-down.test.ts',
  'test/maintenance/{cordon,reboot-in-turn}.test.ts',
  'test/membership/{cluster,conformance,first-voters,merge,probe}.test.ts',
  'test/model/schedules.test.ts',
  'test/status/job-list.test.ts',
  'test/node/{directed,driver,edited-voters,founding,idle-polling,large-cluster}.test.ts',
  'test/node/{leader-info,members,slow-network,status,voter-replacement,voter-spread}.test.ts',
  'test/node/{path-mtu,voter-removal,voters}.test.ts',
  'test/node/replicas/{caches,dead-ends,founding,steering}.test.ts',
  'test/options/presets.test.ts',
  'test/platform/discovery/discovery.test.ts',
  'test/platform/storage/{faults,migration,state-directory}.test.ts',
  'test/sim/{founding-model,golden,jobs,kernel,outages,own-cluster,partition,replicas}.test.ts',
  'test/sim/{scenario-reference,timeline}.test.ts',
  'test/sim/app/{simulate-methods,simulate-service}.test.ts',
  'test/status/{abandoned,history,status}.test.ts',
  'test/testing/{kill-while-closing,restart-options,warnings}.test.ts',
  'test/transport/{hostile,sealed}.test.ts',
  'test/web/playground.test.ts',
];

/** Each of these keeps a core busy, and would starve the tests that wait. They run beside the unit tests. */
const BUSY = [
  'test/e2e/cli/{explore,page,sim}.long.test.ts',
  'test/e2e/library/testing-page.long.test.ts',
  'test/e2e/packaging/*.long.test.ts',
];

const projects = [
  {
    ...unit,
    ...patient,
    name: 'unit',
    include: ['test/**/*.test.ts'],
    exclude: ['test/e2e/**', LONG, ...ISOLATED, ...HEAVY],
  },
  { ...unit, ...patient, name: 'unit-heavy', include: HEAVY },
  { ...unit, ...patient, name: 'unit-isolated', isolate: true, include: ISOLATED },
  {
    ...unit,
    // The tests of the API once more, across the boundary that `maxBlockMs` puts into each node.
    name: 'unit-thread',
    env: { TEST_THREAD: '1' },
    include: [
      'test/{leadership,jobs,status}/**/*.test.ts',
      'test/maintenance/cordon.test.ts',
      'test/guest/{arguments,user-code}.test.ts',
      'test/node/{close,cluster-node,leader-info,status,voters}.test.ts',
    ],
    exclude: [LONG, '**/fencing*.test.ts'],
  },
  { ...unit, name: 'unit-long', include: [`test/${LONG}`], exclude: ['test/e2e/**'] },
  { ...e2e, ...patient, name: 'e2e', include: ['test/e2e/**/*.test.ts'], exclude: [LONG] },
  { ...e2e, name: 'e2e-busy', include: BUSY, maxWorkers: 2, sequence: { groupOrder: 0 } },
  {
    ...e2e,
    name: 'e2e-long',
    include: [`test/e2e/${LONG}`],
    exclude: BUSY,
    maxWorkers: 3, // five keep both cores busy, and a node with a short lease can then lose it
    sequence: { groupOrder: 2 },
  },
];

/** An embedded program changes with any file that it imports, which the cache would not notice. */
const uncachedPrograms: Plugin = {
  name: 'uncached-programs',
  configureVitest: ({ experimental_defineCacheKeyGenerator: defineKey }) =>
    defineKey(({ id }) => (id.includes('embedded/') ? false : undefined)),
};

const tags = [{ name: 'release', description: 'Only `.ci/run --release` runs it.' }];

export default defineConfig({
  test: {
    projects: projects.map((test) => ({
      plugins: [embedded(), uncachedPrograms, plainExports],
      test: { ...test, tags, experimental: { fsModuleCache: true } },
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
