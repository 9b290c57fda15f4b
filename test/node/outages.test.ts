import { describe, expect, it } from 'vitest';
import { humanLine, isRoutine, writeEvents } from '../../cli/agent/event-lines.ts';
import type { Line } from '../../src/admin/line.ts';
import type { ClusterNode } from '../../src/api/cluster-node.ts';
import { JOBS_TAG } from '../../src/common/tags/reserved-tags.ts';
import type { HistoryOptions, OtherEntry } from '../../src/exchange/history/entries.ts';
import { internalsOf } from '../../src/api/internals.ts';
import type { NodeOptions } from '../../src/node/options/options.ts';
import { Mishaps } from '../../src/api/metrics/mishaps.ts';
import { EPOCH_MS, JobCluster, aborted } from '../api/jobs/cluster.ts';
import { voters } from '../support/machines.ts';
import { Replicas } from '../support/replicas.ts';

const WORKERS = ['d', 'e', 'f', 'g', 'h'];

const ownJob = (node: ClusterNode): unknown =>
  node.lead(`of-${node.name}`, ({ signal }) => aborted(signal));

class Site extends JobCluster {
  #mishaps: Mishaps | null = null;

  async begin(options: NodeOptions = {}, program = ownJob): Promise<this> {
    this.options = options;
    this.program = program;
    for (const name of [...voters, ...WORKERS]) this.boot(name);
    await this.run(20_000);
    this.warnings.length = this.lines.length = 0;
    this.#mishaps = new Mishaps(this.node('a'), () => true);
    return this;
  }

  /** The ports of `a` and `b` come up first. */
  async rebootSwitch(downMs: number, lateMs = 0): Promise<void> {
    this.link = () => false;
    await this.run(downMs);
    this.link = (from, to) => from < 'c' && to < 'c';
    await this.run(lateMs);
    this.heal();
    await this.run(10_000);
  }

  async entries(kind: string, options: HistoryOptions = { all: true }): Promise<OtherEntry[]> {
    const asked = this.node('a').history({ since: EPOCH_MS + 20_000, ...options });
    await this.run(5_000);
    return (await asked).entries.filter((one) => one.kind === kind) as OtherEntry[];
  }

  get crashes(): number {
    return this.#mishaps!.crashesIn(this.node('a').metrics());
  }
}

describe('a switch that reboots', () => {
  it.each<[number, NodeOptions]>([
    [10_000, { maxBlockMs: 5_000 }],
    [10_000, { leaseMs: 15_000 }],
    [30_000, { stateDir: 'state', replaceVoterAfterMs: 20_000 }],
  ])('for %i ms blames and replaces nobody, with %j', { tags: 'slow' }, async (downMs, options) => {
    const site = await new Site().begin(options);
    for (let i = 0; i < 3; i += 1) await site.rebootSwitch(downMs, 4_500);
    for (const code of ['member-flapping', 'job-abandoned', 'voter-missing'])
      expect(site.warned(code), code).toEqual([]);
    expect(site.crashes).toBe(0);
    expect(site.lines.filter((line) => line.includes('becomes a voter'))).toEqual([]);
    expect(await site.entries('member')).toEqual([]);
  });

  it('moves no vote among replicas', async () => {
    const world = new Replicas({ leaseMs: 1_000 });
    for (const names of [voters, ['d', 'e']]) {
      for (const name of names) world.up(name);
      await world.pass(5_000);
    }
    const before = world.node('a').voters.voters;
    world.link = () => false;
    await world.pass(10_000);
    world.link = (from, to) => from !== 'c' && to !== 'c';
    await world.pass(5_000);
    expect(world.node('a').voters.voters).toEqual(before);
    await world.pass(5_000);
    expect(world.node('a').voters.voters.map(([name]) => name)).toEqual(['a', 'b', 'd']);
  });

  it('has two lines for people, and each event for programs', async () => {
    const site = await new Site().begin();
    const [text, json]: [Line[], Line[]] = [[], []];
    const node = site.boot('i');
    writeEvents(node, (line) => text.push(line), true);
    writeEvents(node, (line) => json.push(line), false);
    await site.run(3_000);
    text.length = 0;
    await site.rebootSwitch(10_000);
    const shown = text.filter((line) => line.event.startsWith('member') && !isRoutine(line));
    expect(shown.map(humanLine)).toEqual([
      expect.stringMatching(/8 members failed together.*: a, b, c, d, e, f, g and h$/),
      expect.stringContaining('8 members are back, none of them after a restart'),
    ]);
    expect(json.filter((line) => line['mayBeCutOff'] === true)).toHaveLength(8);
    expect(await site.entries('contact')).toMatchObject([
      { reason: 'lost', isTrouble: true, text: expect.stringContaining('8 members') },
      { reason: 'regained', isTrouble: false },
    ]);
  });

  it('does not hide a machine that has died meanwhile', async () => {
    const site = await new Site().begin();
    site.kill('c');
    await site.rebootSwitch(15_000);
    expect(site.crashes).toBe(1);
    expect(new Set(site.warned('job-abandoned').map((one) => one['election']))).toEqual(
      new Set(['of-c']),
    );
    expect(site.warned('voter-missing')[0]).toMatchObject({ voter: 'c' });
    site.boot('c');
    await site.run(2_000);
    const told = (await site.entries('member')).map(({ node, reason }) => `${node} ${reason}`);
    expect(told.sort()).toEqual(['c crashed', 'c failed', 'c started']);
    expect(site.crashes).toBe(1);
  });

  it('does not blind the crash guard to later deaths', async () => {
    const site = await new Site().begin({}, (node) =>
      node.distribute('feeds', ['x'], (_, { signal }) => aborted(signal)),
    );
    const tag = (): string =>
      internalsOf(site.node('a'))
        .backend.members()
        .find(({ name }) => name === 'a')!.tags[JOBS_TAG] ?? '';
    await site.rebootSwitch(10_000);
    for (const name of ['d', 'e', 'f']) {
      expect(tag()).toBe('');
      site.kill(name);
      await site.run(8_000);
    }
    expect(tag()).toContain('w1:feeds');
  });
});

it('a loose cable is blamed on its own machine', { tags: 'slow' }, async () => {
  const site = await new Site().begin();
  for (let i = 0; i < 3; i += 1) {
    site.isolate('a');
    await site.run(10_000);
    site.heal();
    await site.run(10_000);
  }
  expect(new Set(site.warned('member-flapping').map((one) => one['member']))).toEqual(new Set('a'));
  expect(site.crashes).toBe(0);
});

describe('the crash of most members', () => {
  it('counts at once beside a quorum, and has one line in the log and the history', async () => {
    const site = await new Site().begin();
    for (const name of WORKERS) site.kill(name);
    await site.run(9_000);
    expect(site.crashes).toBe(5);
    expect(site.lines.filter((line) => / failed(:| together)/.test(line))).toEqual(
      voters.map(() => expect.stringContaining('5 members failed together')),
    );
    expect((await site.entries('member', {})).map(({ node }) => node).sort()).toEqual(WORKERS);
    for (const name of WORKERS) site.boot(name);
    await site.run(3_000);
    const folded = await site.entries('member', { all: false });
    expect(folded.map(({ reason }) => reason!).sort()).toEqual(['crashed', 'failed', 'started']);
    for (const { members } of folded) expect(members).toEqual(WORKERS);
    expect(site.lines).toContain('5 members are back, 5 of them after a restart: d, e, f, g and h');
  });

  it('names the missing voters if the quorum is lost, and counts at the restart', async () => {
    const site = await new Site().begin();
    const dead = ['b', 'c', ...WORKERS];
    for (const name of dead) site.kill(name);
    await site.run(70_000);
    expect(site.warned('voter-missing')).toMatchObject([{ voter: 'b' }, { voter: 'c' }]);
    for (const name of dead) site.boot(name);
    await site.run(3_000);
    expect(site.crashes).toBe(7);
  });
});
