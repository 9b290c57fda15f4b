import { hostname } from 'node:os';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { lookUpSeeds } from '../../cli/status/visit-seeds.ts';
import { visit } from '../../cli/status/visit.ts';
import { SystemNames } from '../../src/platform/network/name-service.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const DELAYS_MS = { quick: 10, typo: 10, slow: 5_200, dead: 60_000 };
const names = {
  services: async () => [],
  async addresses(host) {
    await new Promise((done) => setTimeout(done, DELAYS_MS[host]));
    if (host === 'typo') throw new Error('ENOTFOUND');
    return { records: ['10.0.0.1', 'fd00::1'], failure: null };
  },
};

it.each([
  [[], 0, [], []],
  [['quick'], 10, ['quick'], []],
  [['slow:7000'], 5_200, ['10.0.0.1:7000'], []],
  [['typo'], 10, [], [/typo cannot be looked up \(ENOTFOUND\).*IP address/]],
  [['dead'], 12_000, [], [/dead .*too slow/]],
  [['slow', '10.0.0.2'], 0, ['slow', '10.0.0.2'], [/slow .*too slow/]],
  [['typo', 'slow'], 5_200, ['typo', '10.0.0.1:7946'], [/typo/]],
])('--join %j goes on after %i ms with %j', async (given, afterMs, seeds, problems) => {
  let found;
  void lookUpSeeds(given, names).then((result) => (found = result));
  await vi.advanceTimersByTimeAsync(afterMs);
  expect(found.seeds).toEqual(seeds);
  await vi.runAllTimersAsync();
  expect(found.problems()).toEqual(problems.map((text) => expect.stringMatching(text)));
});

it('keeps the IPv6 address of a slow name for a visitor that binds to IPv6', async () => {
  const found = lookUpSeeds(['slow'], names, 6);
  await vi.runAllTimersAsync();
  expect((await found).seeds).toEqual(['[fd00::1]:7946']);
});

it('a failed look-up is blamed on neither the key nor the firewall', async ({ onTestFinished }) => {
  const lookUp = vi
    .spyOn(SystemNames.prototype, 'addresses')
    .mockRejectedValue(new Error('ENOTFOUND'));
  onTestFinished(() => lookUp.mockRestore());
  const visited = visit({ join: ['typo'] }, async () => {});
  await expect(visited).rejects.toThrow('the name typo cannot be looked up (ENOTFOUND)');
  await expect(visited).rejects.not.toThrow(/key|firewall/);
});

it("advises localhost if this machine's own name cannot be looked up", async () => {
  const unknown = { ...names, addresses: () => Promise.reject(new Error('ENOTFOUND')) };
  const found = await lookUpSeeds([hostname(), `${hostname()}:7000`], unknown);
  expect(found.problems()).toEqual([
    expect.stringMatching(/use --join localhost$/),
    expect.stringMatching(/use --join localhost:7000$/),
  ]);
});
