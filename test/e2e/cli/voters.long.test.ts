import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Started, addressOf, agent, endAll, run, socketOf } from '../../support/processes.ts';
import { ROOMY, ROOMY_FLAGS } from '../../support/roomy.ts';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'voters-'));
});
afterEach(async () => {
  await endAll();
  rmSync(dir, { recursive: true });
});

const durable = (name: string, ...args: string[]): Started =>
  agent(name, '--state-dir', join(dir, name), ...args);

/** Starts an agent for each name. All join through the first one. */
async function started(names: readonly string[], ...args: string[]): Promise<Started[]> {
  const first = durable(names[0]!, ...args);
  const seed = await addressOf(first);
  return [first, ...names.slice(1).map((name) => durable(name, '--join', seed, ...args))];
}
const listed = (line: Record<string, unknown>): string => (line['voters'] as string[]).join(' ');
/** Waits for the first line that reports these voters. */
const votersOf = (one: Started, names: string): Promise<unknown> =>
  one.until(
    () => one.lines.find((line) => line.event === 'voters' && listed(line) === names) ?? null,
    `the voters ${names}`,
  );

describe('the voters of running agents', () => {
  it('can be replaced while the leader stays, and impossible changes are refused', async () => {
    const agents = await started(['n1', 'n2', 'n3', 'n4'], '--voters', 'n1,n2,n3', ...ROOMY_FLAGS);
    const at = ['--socket', await socketOf(agents[0]!)];
    for (const one of agents)
      await one.until(
        () => one.lines.find(({ event, leader }) => event === 'leader' && leader !== null) ?? null,
        'a leader',
      );
    const elections = (): number =>
      agents.flatMap(({ lines }) => lines).filter(({ event }) => event === 'elected').length;
    const before = elections();
    const replaced = await run('voters', 'replace', 'n3', 'n4', ...at);
    expect(replaced).toMatchObject({ code: 0, stdout: 'before: n1, n2, n3\nnow:    n1, n2, n4\n' });
    for (const one of agents) await votersOf(one, 'n1 n2 n4');
    expect(elections()).toBe(before);
    expect(await run('voters', 'add', 'nobody', ...at)).toMatchObject({
      code: 1,
      stderr: 'not a running member: nobody\n',
    });
    expect((await run('voters', 'force', 'n1', ...at)).code).toBe(2); // without --yes
    expect((await run('voters', '--json', ...at)).stdout).toContain('"needed":2');
  });

  it('cannot be changed without a majority, and the error says what the change waited for', async () => {
    const agents = await started(['n1', 'n2', 'n3'], '--voters', 'n1,n2,n3');
    const at = ['--socket', await socketOf(agents[0]!)];
    for (const one of agents)
      await one.until(
        () => one.lines.find(({ event, leader }) => event === 'leader' && leader !== null) ?? null,
        'a leader',
      );
    for (const one of agents.slice(1)) one.kill('SIGSTOP');
    const answer = await run('voters', 'remove', 'n3', '--wait', '1', ...at);
    expect(answer.code).toBe(1);
    expect(answer.stderr).toMatch(
      /not changed in time(; it waited for |: a majority of the voters must answer)/,
    );
  });

  it('are replaced automatically if they fail and there is another agent', async () => {
    const agents = await started(
      ['n1', 'n2', 'n3', 'n4'],
      '--voters',
      'n1,n2,n3',
      '--replace-voter-after',
      '0.5',
    );
    for (const one of agents)
      await one.until(
        () => one.lines.find(({ event, leader }) => event === 'leader' && leader !== null) ?? null,
        'a leader',
      );
    agents[2]!.kill('SIGKILL');
    await votersOf(agents[0]!, 'n1 n2 n4');
  });

  it('vote again at once after an orderly shutdown, and use the state from it only once', async () => {
    const only = durable('n1', '--voters', 'n1', ...ROOMY_FLAGS);
    await only.line('elected');
    only.kill('SIGTERM');
    await only.ended();
    const shutdown = (): string | undefined =>
      readdirSync(join(dir, 'n1')).find((file) => file.includes('shutdown'));
    expect(shutdown()).toBeDefined();
    const again = durable('n1', '--voters', 'n1', ...ROOMY_FLAGS);
    const { mono } = await again.line('started');
    const elected = await again.line('elected');
    expect(elected.mono - mono).toBeLessThan(ROOMY.leaseMs); // otherwise it would wait for a lease
    expect(shutdown()).toBeUndefined();
    expect(existsSync(join(dir, 'n1'))).toBe(true);
  });

  it('are three agents after `init` has founded the cluster on one machine, which works only once', async () => {
    const init = ['init', '--state-dir', join(dir, 'n1'), '--name', 'n1', '--cluster', 'grown'];
    expect(await run(...init)).toMatchObject({
      code: 0,
      stdout: `The cluster has been created, with n1 as its only voter. Start the agent on this machine with --name n1 --cluster grown --state-dir ${join(dir, 'n1')}.\n`,
      stderr: '',
    });
    expect(await run(...init)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(
        'already belongs to a cluster, whose voters are n1',
      ) as string,
    });
    const agents = await started(['n1', 'n2', 'n3'], '--cluster', 'grown');
    for (const one of agents) await votersOf(one, 'n1 n2 n3');
  });

  it('are missing if nobody has named them, and `voters` says what to do', async () => {
    const alone = durable('n1');
    const { path } = await alone.line('socket');
    expect(await run('voters', '--socket', String(path))).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^none yet; name them with --voters/) as string,
    });
  });

  it('are checked with the other options, and all mistakes are reported at once', async () => {
    const refused = await run(
      'agent',
      '--voters',
      'n1,n1',
      '--voters-wanted',
      '99',
      '--name',
      'n1',
    );
    expect(refused.code).toBe(2);
    for (const flag of ['--voters ', '--voters-wanted ']) expect(refused.stderr).toContain(flag);
  });
});
