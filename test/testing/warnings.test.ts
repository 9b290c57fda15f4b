import { afterEach, expect, it } from 'vitest';
import { type TestClusterOptions, createTestCluster } from '../../sim/testing/index.ts';

const voters = ['a', 'b', 'c'];
let cluster;
afterEach(() => cluster.close());

/** @returns The codes with which `a` warns from now on. */
function start(options: Partial<TestClusterOptions> = {}): string[] {
  cluster = createTestCluster({ voters, ...options });
  return codesOf(cluster.node('a'));
}

function codesOf(node): string[] {
  const codes = [];
  node.on('warning', ({ code }) => codes.push(code));
  return codes;
}

it.each([{}, { voters: ['a'] }, { stateDir: 'state' }, { maxBlockMs: 10_000 }])(
  'a healthy test cluster gives no warning, with %o',
  async (options) => {
    const codes = start(options);
    await cluster.until(cluster.node('a').withLock('job', () => {}));
    await cluster.advance('2min');
    expect(codes).toEqual([]);
  },
);

it.each([{}, { maxBlockMs: 10_000 }])(
  'warns once each time that a voter is missing, with %o',
  async (options) => {
    const codes = start(options);
    for (const times of [1, 2]) {
      cluster.kill('c');
      await cluster.advance('2min');
      expect(codes).toEqual(Array(times).fill('voter-missing'));
      await cluster.restart('c');
      await cluster.advance('10s');
    }
  },
);

it('warns of a node that receives nothing', async () => {
  const codes = start();
  cluster.disconnect('a');
  await cluster.advance('1min');
  expect(codes).toContain('nothing-received');
});

it('warns of seeds that do not answer', async () => {
  const logged = [];
  const warn = (_, text) => logged.push(text);
  const logger = { debug() {}, info() {}, warn, error: warn };
  cluster = createTestCluster({ voters, logger });
  for (const name of voters) cluster.kill(name);
  await cluster.restart('a');
  expect(logged).toContainEqual(expect.stringMatching(/^silent-seeds: /));
});

it('warns of clocks that were never set', async () => {
  const codes = start({ now: '1970-01-02' });
  await cluster.advance('1min');
  expect(codes).toEqual(['clock-unset']);
});

it('warns of a member that fails again and again', async () => {
  const codes = start();
  for (let i = 0; i < 3; i += 1) {
    cluster.kill('c');
    await cluster.restart('c');
  }
  expect(codes).toEqual(['member-flapping']);
});
