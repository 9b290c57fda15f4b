import { afterEach, describe, expect, it, vi } from 'vitest';
import { addAgentOptions } from '../../cli/agent/agent-options.ts';
import { ConfigurableCommand } from '../../cli/common/environment.ts';
import { LAST_RELEASE } from '../../scripts/releases/list.mjs';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { runVoters } from '../../src/admin/commands/voters-control.ts';
import { OLDEST_PEER, VERSION } from '../../src/common/version.ts';
import { checkReleases } from '../../src/node/driver/old-peers.ts';
import { checkOptions } from '../../src/node/options/validate.ts';
import { conditionsOfMachines } from '../../src/api/status/machines.ts';
import { threeVoters } from '../support/machines.ts';

const membersOf = (...versions) =>
  [VERSION, ...versions].map((version, i) => ({
    name: `n${i}`,
    state: 'alive',
    version,
    tags: {},
  }));

it('the oldest peer is the last release', () => {
  expect(OLDEST_PEER).toBe(`${LAST_RELEASE.version}.0`);
});

describe('a node that starts', () => {
  it.each([[['0.12.0']], [['0.12.0', '0.9.2']], [['0.12.0', '0.13.0']]])(
    'is refused beside %j, and names the release to go through',
    (versions) => {
      expect(() => checkReleases(membersOf(...versions), 'n0')).toThrow(
        expect.objectContaining({
          code: 'ERR_VERSION',
          message: expect.stringMatching(/^n1 runs 0\.12\.0.*upgrade all nodes to 0\.13\.0 first/),
        }),
      );
    },
  );

  it.each([[[]], [['0.13.0', '0.13.3']], [[null]], [['0.12.0', '0.13.0', VERSION]]])(
    'is not refused beside %j',
    (versions) => {
      expect(() => checkReleases(membersOf(...versions), 'n0')).not.toThrow();
    },
  );

  it('does not count old members that have ended', () => {
    const members = membersOf('0.12.0', '0.12.0');
    [members[1].state, members[2].state] = ['left', 'failed'];
    expect(() => checkReleases(members, 'n0')).not.toThrow();
  });
});

it('status calls a refused voter too old, and does not advise forcing a list', () => {
  const known = membersOf('0.12.0', '0.12.0');
  const voters = known.map(({ name }, i) => ({
    name,
    state: i === 0 ? 'answers' : 'too-old',
    canWrite: true,
    cause: null,
  }));
  const quorum = { reachable: 1, needed: 2 };
  const facts = { members: known, known: [], voters, quorum, diskless: [], clocks: new Map() };
  const conditions = conditionsOfMachines(facts);
  expect(conditions.map(({ code }) => code)).toEqual([
    'no-quorum',
    'voter-too-old',
    'voter-too-old',
    'mixed-versions',
  ]);
  for (const { advice } of conditions.slice(0, 3)) expect(advice).toContain('0.13');
  expect(JSON.stringify(conditions)).not.toMatch(/force|missing/);
});

describe('a name that changed behaviour and is gone', () => {
  afterEach(() => vi.unstubAllEnvs());
  const parse = (...words) =>
    addAgentOptions(new ConfigurableCommand('agent'))
      .exitOverride()
      .configureOutput({ writeErr: () => {} })
      .action(() => {})
      .parseAsync(words, { from: 'user' });

  it.each(['leaders', 'previousLeaseMs', 'bootstrapExpect', 'weights'])(
    'is refused as the option %s, also in a scenario',
    (option) => {
      expect(() => checkOptions({ [option]: 1 })).toThrow(option);
      const scenario = { name: 'a', question: 'b', nodes: 3, voters: 3, duration: '5s' };
      expect(() => planOfScenario({ ...scenario, [option]: 1 })).toThrow(option);
    },
  );

  it.each(['--leaders', '--previous-lease-ms'])('is refused as the flag %s', async (flag) => {
    await expect(parse(flag, '1')).rejects.toThrow(flag);
  });

  it.each(['BELLWETHER_LEADERS', 'BELLWETHER_PREVIOUS_LEASE_MS'])(
    'is refused as the variable %s, unless that is empty',
    async (name) => {
      vi.stubEnv(name, '');
      await parse();
      vi.stubEnv(name, '3000');
      await expect(parse()).rejects.toThrow(name);
    },
  );

  it('is refused in a change of the voters', async () => {
    const { a } = await threeVoters();
    await expect(a.changeVoters({ exclude: ['c'] })).rejects.toThrow('exclude');
    await expect(runVoters(a, ['exclude', 'c'])).rejects.toThrow('remove NAME');
  });
});
