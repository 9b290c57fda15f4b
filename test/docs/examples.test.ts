import { EventEmitter } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { COMMANDS } from '../../cli/commands.ts';
import * as testing from '../../sim/testing/index.ts';
import * as library from '../../src/index.ts';
import * as admin from '../../src/admin/index.ts';
import * as metrics from '../../src/api/metrics/metrics.ts';
import { checkOptions } from '../../src/node/options/validate.ts';
import { APPLICATION, BLOCKS, SCRIPTS, read } from '../support/manual.ts';
import { compile } from '../support/snippets.ts';

const titled = (blocks) => blocks.map((block) => [`${block.page}:${block.line}`, block]);

describe('programs in the manual', () => {
  const programs = SCRIPTS.filter(({ label }) => label === 'run');
  it('exist', () => expect(programs.length).toBeGreaterThan(2));
  it.each(titled(programs))(
    '%s prints what the page says',
    { tags: 'slow' },
    async (_, { text, output }) => {
      const lines = [];
      const run = await compile(text);
      await run({ console: { log: (...words) => lines.push(`${words.join(' ')}\n`) } });
      if (output !== undefined) expect(lines.join('')).toBe(output);
    },
  );
});

describe('snippets in the manual', () => {
  // Whole files, and what needs a test runner, run in `test/e2e`. `tasks.test.ts` checks that the
  // snippets do what their guides say.
  const snippets = SCRIPTS.filter(
    ({ label, text }) => label !== 'run' && !label.includes('.') && !/simulate\(|\bvi\./.test(text),
  );
  it('exist', () => expect(snippets.length).toBeGreaterThan(75));

  /** Longer than a change of the voters, which is the slowest call. */
  const SECONDS = 12;
  /** What would open a port, write a file or wait in real time. */
  const STAND_INS = {
    bellwether: { createNode: (options) => createNode(options) },
    'bellwether/admin': { serveAdmin: async () => {} },
    'node:net': { connect: () => Object.assign(new EventEmitter(), { resetAndDestroy() {} }) },
    'node:timers/promises': { setTimeout: () => turn() },
  };
  let createNode;
  /** These calls last until the node closes. */
  const JOB = /node\.(perPartition\.lead|lead|schedule|distribute)\(/;
  const ENDLESS = /of node\.(observe|watchSaved)\(/;

  it('await no job, because the code after it would never run', () => {
    const awaited = new RegExp(`await (Promise\\.all\\(\\[\\s*)?(this\\.)?${JOB.source}`);
    expect(titled(SCRIPTS.filter(({ text }) => awaited.test(text)))).toEqual([]);
  });

  it.each(titled(snippets))('%s runs on a test cluster', async (_, { text }) => {
    // An import takes real time, in which the virtual seconds below could run out.
    const run = await compile(text, STAND_INS);
    const voters = ['n1', 'n2', 'n3', 'n4'];
    const cluster = testing.createTestCluster({ voters, stateDir: 's', now: '2026-03-02T12:00Z' });
    const node = cluster.node('n1');
    const warnings = [];
    node.on('warning', ({ code }) => warnings.push(code));
    if (text.includes('changeVoters')) await cluster.until(node.changeVoters({ remove: ['n4'] }));
    const lease = await cluster.until(node.campaign('example'));
    void cluster.node('n2').lead('example', () => {});
    if (/node\.((run|pause|resume)Schedule|cancelRun)\(/.test(text))
      void cluster.node('n2').schedule('invoices', '0 3 * * *', () => {});
    await cluster.advance('1s');

    // A snippet does not await its jobs, so a rejection of one would otherwise not fail this test.
    const jobs = [
      ...['lead', 'schedule', 'distribute'].map((name) => vi.spyOn(node, name)),
      vi.spyOn(node.perPartition, 'lead'),
    ];

    const pool = { query: async () => ({ rowCount: 1, rows: [{ term: lease.term }] }) };
    const application = Object.fromEntries(APPLICATION.map((name) => [name, () => turn(1)]));
    const values = { cluster, node, lease, pool, meters: ['hall'], sheets: ['totals'] };
    const createBot = () => ({ start: turn, stop: turn });
    const importOrders = async () => null;
    createNode = async (options) => {
      checkOptions(options);
      return node;
    };
    const scope = {
      ...library,
      ...application,
      ...values,
      createBot,
      importOrders,
      createNode,
      initCluster: async (options) => void checkOptions(options),
      clusterOptions: () => ({ voters, seeds: voters }),
      tenants: [{ id: 'acme', cron: '@daily' }],
      redlock: { using: (_keys, _ms, work) => work(new AbortController().signal) },
      fetch: async () => new Response(),
      process: { argv: ['node', 'main.mjs', ...voters], once() {} },
      console: { debug() {}, info() {}, log() {}, warn() {}, error() {} },
    };
    let isDone = false;
    const running = run(scope).finally(() => (isDone = true));
    const watched = Promise.allSettled([running]);
    if (text.includes('cluster.')) await watched;
    for (let step = 0; step < SECONDS * 4 && (!isDone || JOB.test(text)); step += 1) {
      await cluster.advance('250ms');
      await turn();
    }
    expect(isDone || ENDLESS.test(text), 'ends').toBe(true);
    await cluster.close();
    await running;
    await Promise.all(jobs.flatMap(({ mock }) => mock.results.map(({ value }) => value)));
    expect(warnings.filter((code) => ['doubtful-argument', 'job-failed'].includes(code))).toEqual(
      [],
    );
  });
});

describe('the reference', () => {
  const entries = ['library', 'metrics']
    .flatMap((page) => read(`docs/reference/${page}.md`).split(/^#+ /m))
    .map((entry) => ({
      heading: entry.split('\n')[0],
      firstCells: entry.match(/^\| [^|]+/gm) ?? [],
      example: /```[jt]s.*\n([\s\S]*?)```/.exec(entry)?.[1] ?? '',
    }));

  /** Getters are not called, so that only real methods count. */
  const methodsOf = (object) =>
    [object, Object.getPrototypeOf(object)]
      .filter((level) => level !== Object.prototype)
      .flatMap((level) => Object.entries(Object.getOwnPropertyDescriptors(level)))
      .filter(
        ([name, { value }]) => typeof value === 'function' && !/^[A-Z]|^constructor$/.test(name),
      )
      .map(([name]) => name);

  it('has a row, or an entry with an example, for every public function and method', async () => {
    const cluster = testing.createTestCluster({ voters: ['n1'] });
    const node = cluster.node('n1');
    const owners = {
      'node.': node,
      'node.perPartition.': node.perPartition,
      'lease.': await cluster.until(node.campaign('example')),
      'gate.': new library.FencingGate(),
    };
    const calls = [
      ...[library, admin, metrics].flatMap((module) =>
        Object.keys(module).filter(
          (name) => /^[a-z]/.test(name) && module[name] instanceof Function,
        ),
      ),
      ...Object.entries(owners).flatMap(([owner, object]) =>
        methodsOf(object).map((name) => owner + name),
      ),
    ];
    await cluster.close();
    const internal = [
      'open',
      'join',
      'halt',
      'knownLeader',
      'advertise',
      'perPartition.onChange',
      'perPartition.close',
    ].map((name) => `node.${name}`);
    const isShown = (call) =>
      entries.some(
        ({ heading, firstCells, example }) =>
          firstCells.some((cell) => cell.includes(`\`${call}(`)) ||
          (heading.includes(`\`${call}(`) && example.includes(`${call}(`)),
      );
    expect(calls.length).toBeGreaterThan(50);
    expect(calls.filter((call) => !isShown(call) && !internal.includes(call))).toEqual([]);
  });
});

it('the guide to testing names every method of the test cluster', async () => {
  const cluster = testing.createTestCluster({ voters: ['n1'] });
  const methods = Object.keys(cluster).filter((name) => typeof cluster[name] === 'function');
  await cluster.close();
  const page = read('docs/guides/testing.md');
  expect(methods.length).toBeGreaterThan(10);
  expect(methods.filter((name) => !new RegExp(`[\`.]${name}[\`(]`).test(page))).toEqual([]);
});

describe('commands in the manual', () => {
  const blocks = BLOCKS.filter(({ language }) => ['sh', 'console', 'ini'].includes(language));
  /** These files have commands too, most of them in comments. */
  const files = ['examples/poll.sh', 'examples/compose-cron/Dockerfile'].map((page) => ({
    page,
    text: read(page).replace(/^[# ]+(docker compose exec app )?/gm, ''),
  }));
  const lines = [...blocks, ...files].flatMap(({ page, text }) =>
    [
      ...text
        .replaceAll('\\\n', '')
        .matchAll(/(?:^|\$ |npx |until |=|-- )bellwether ([a-z][^#;\n]*)/gm),
    ].map(([, line]) => ({ page, line })),
  );

  it('use only commands and flags that exist', { tags: 'slow' }, async () => {
    expect(lines.length).toBeGreaterThan(40);
    const wrong = [];
    for (const { page, line } of lines) {
      const [name, ...words] = line.split(' -- ')[0].split(/\s+/);
      let command = await COMMANDS[name]?.[1]();
      if (name === 'sim') command = command.commands.find((each) => each.name() === words[0]);
      const flags = ['--help', '--help-all', ...(command?.options.map(({ long }) => long) ?? [])];
      if (
        command === undefined ||
        words.some((word) => word.startsWith('--') && !flags.includes(word))
      )
        wrong.push(`${page}: ${line}`);
    }
    expect(wrong).toEqual([]);
  });
});

it('only samples for a laptop or a test have a relative state directory', () => {
  const relative = BLOCKS.filter(({ text }) => !text.includes('createTestCluster'))
    .flatMap(({ page, text }) => text.split('\n').map((line) => `${page}: ${line}`))
    .filter((line) => /stateDir: '[^/]|--state-dir [^/~]/.test(line));
  // The console is an observer that an operator runs for a moment.
  expect(relative.filter((line) => !/const laptop|console-state/.test(line))).toEqual([]);
});
