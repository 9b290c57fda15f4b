import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { isNewer, namedVoters } from '../../../src/election/reconfiguration/configuration.ts';
import { MemoryDisk } from '../../support/memory-disk.ts';
import {
  JOURNAL,
  MARKER,
  PROBE,
  START,
  STATE,
  applied,
  directoryOn,
  opened,
  record,
  released,
  saving,
  stateOn,
  whole,
  write,
} from './helpers.ts';

const founded = namedVoters(['n1', 'n2', 'n3']);
const LISTED = { ...START, founded };
const lastTerm = (story: string) => Number(released(story)['term.txt']);
const stateOf = async (story: string, name = 'n1', start = LISTED) =>
  (await stateOn(new MemoryDisk(released(story)), start, name))!;
const versionOf = (disk: MemoryDisk) =>
  (JSON.parse(String(disk.files[MARKER])) as { version: number }).version;

describe('a directory of release 0.2', () => {
  it('opens with its voters, terms, records, peers and shutdown state', async () => {
    const directory = directoryOn(new MemoryDisk(released('0.2-changed')));
    const { persistent, shutdown } = await directory.read(LISTED);
    expect(persistent).toMatchObject({
      founding: 'n1,n2,n3',
      configuration: { cluster: founded.cluster, voters: ['n1', 'n2', 'n4'] },
      isAdopted: true,
      leaseUs: 2_000_000,
    });
    expect(persistent!.highest).toBeGreaterThanOrEqual(lastTerm('0.2-changed'));
    const texts = [...persistent!.records].map(([name, { value }]) => [
      name,
      value && Buffer.from(value).toString(),
    ]);
    expect(Object.fromEntries(texts)).toEqual({
      note: 'größe "0.2"\n',
      long: 'x'.repeat(256),
      blank: '',
      read: null,
    });
    expect(shutdown).toMatchObject({ generation: persistent!.generation });
    await directory.peers.load();
    expect(directory.peers.read()).toHaveLength(3);
  });

  it('stays the truth if 0.2 has run again after a migration that did not finish', async () => {
    const unfinished = new MemoryDisk();
    await write(await opened(unfinished), whole(STATE));
    const disk = new MemoryDisk({
      ...released('0.2-changed'),
      [JOURNAL]: unfinished.files[JOURNAL]!,
    });
    const directory = await opened(disk);
    expect(await directory.isReplaced()).toBe(false);
    expect(await write(directory, PROBE)).toBeNull();
    expect(await stateOn(disk)).toEqual(await stateOf('0.2-changed'));
  });

  it('is not migrated if a process of either release has written since it was read', async () => {
    const disk = new MemoryDisk(released('0.2-changed'));
    const [a, b, c] = [await opened(disk), await opened(disk), await opened(disk)];
    const original = disk.files[MARKER]!;
    disk.put(MARKER, String(original).replace('"highest":', '"highest":1'));
    expect(await write(a, PROBE)).toMatch(/another process/);
    disk.put(MARKER, original);
    expect(await write(b, saving('job', record(1)))).toBeNull();
    expect(await write(c, PROBE)).toMatch(/another process/);
    expect((await stateOn(disk))!.records.get('job')).toEqual(record(1));
  });
});

describe('a directory of release 0.1', () => {
  it.each([
    ['0.1-listed', ['n1', 'n2', 'n3']],
    ['0.1-changed', ['n1', 'n2', 'n4']],
    ['0.1-forced', ['n1', 'n2']],
  ])('%s keeps its voters and its highest term', async (story, voters) => {
    const { configuration } = await stateOf(story);
    expect(configuration).toMatchObject({ cluster: founded.cluster, voters });
    expect(isNewer(configuration, founded)).toBe(story !== '0.1-listed');
    for (const name of voters) {
      const state = await stateOf(story, name);
      expect(state).toMatchObject({
        founding: 'n1,n2,n3',
        configuration,
        isAdopted: true,
        leaseUs: 2_000_000,
      });
      expect(state.highest).toBeGreaterThanOrEqual(lastTerm(story));
    }
  });

  it('whose voters found each other by their number gives all nodes the same cluster', async () => {
    const states = await Promise.all(
      ['n1', 'n2', 'n3'].map(
        async (name) => (await stateOn(new MemoryDisk(released('0.1-found')), START, name))!,
      ),
    );
    const { founding, configuration } = states[0]!;
    expect(configuration.voters).toEqual(['n1', 'n2', 'n3']);
    expect(configuration.cluster).not.toBe(0);
    for (const state of states) expect(state).toMatchObject({ founding, configuration });
  });

  it('whose voters were only proposed has none', async () => {
    const text = String(released('0.1-found')[MARKER]).replace('"pending":false', '"pending":true');
    const state = await stateOn(new MemoryDisk({ [MARKER]: text }));
    expect(state).toMatchObject({ founding: '', configuration: { cluster: 0, voters: [] } });
  });

  it('with unequal weights is left alone until the operator takes the step that the error names', async () => {
    const files = released('0.1-weighted');
    const disk = new MemoryDisk(files);
    await expect(stateOn(disk, LISTED)).rejects.toThrow(
      /n1=3, n2=1, n3=1.*touch \S*shop\.n1\.equal-votes$/,
    );
    expect(disk.files).toEqual(files);
    disk.put('shop.n1.equal-votes', '');
    const directory = directoryOn(disk);
    const wallMs = Date.UTC(2040, 0);
    await directory.read({ founded, wallMs });
    await write(directory, PROBE);
    const state = (await stateOn(disk))!;
    expect(state.configuration.voters).toEqual(['n1', 'n2', 'n3']);
    expect(state.highest).toBe(wallMs - Date.UTC(2025, 0)); // n1 alone may have seen higher terms
    expect(Object.keys(disk.files).filter((name) => /n1\.(equal|hand)/.test(name))).toEqual([]);
  });
});

describe.each(['0.1-changed', '0.2-changed'])('the migration of %s', (story) => {
  const change = saving('job', record(1));

  it(
    'loses nothing if the power fails at any step, and no write counts before the marker',
    { tags: 'slow' },
    async () => {
      const before = await stateOf(story);
      const disk = new MemoryDisk(released(story));
      const cuts: MemoryDisk[] = [];
      const cut = () => Array.from({ length: 3 }, (_, i) => disk.afterPowerCut(cuts.length + i));
      disk.before = () => void cuts.push(...cut());
      const directory = directoryOn(disk);
      await directory.read(LISTED);
      expect(await write(directory, change)).toBeNull();
      for (const found of cuts) {
        const isMigrated = versionOf(found) === 3;
        if (!isMigrated) expect(found.files[MARKER]).toEqual(released(story)[MARKER]);
        const next = directoryOn(found);
        expect((await next.read(LISTED)).persistent).toEqual(
          isMigrated ? applied(before, change) : before,
        );
        expect(await write(next, change)).toBeNull();
        expect(Object.keys(found.files).filter((name) => name.endsWith('.new'))).toEqual([]);
      }
      for (const found of cut()) {
        expect(versionOf(found)).toBe(3);
        expect(await stateOn(found)).toEqual(applied(before, change));
      }
    },
  );

  it.each(['ENOSPC', 'EIO'])('goes on after %s at any step', async (code) => {
    const after = applied(await stateOf(story), change);
    for (let step = 0, hasFailed = true; hasFailed; step += 1) {
      const disk = new MemoryDisk(released(story));
      const directory = directoryOn(disk);
      await directory.read(LISTED);
      const at = disk.calls.length + step + 1;
      disk.fault = () => (disk.calls.length === at ? code : undefined);
      const failure = await write(directory, change);
      hasFailed = disk.calls.length >= at;
      if (failure !== null) expect([failure, await write(directory, change)]).toEqual([code, null]);
      expect(await stateOn(disk.afterPowerCut(step)), `step ${step}`).toEqual(after);
    }
  });
});

describe('a directory of a newer release', () => {
  const line = (json: object, seed: number) => {
    const text = ` ${JSON.stringify(json)}`;
    return `${crc32(text, seed).toString(16).padStart(8, '0')}${text}\n`;
  };
  const { records: _, mayBeLostUpTo, ...rest } = STATE;
  const fields = { ...rest, doubtUpTo: mayBeLostUpTo };
  const journal = (format: number, content: object) => ({
    [MARKER]: '{"version":3}',
    [JOURNAL]: line({ format, id: 5 }, 0) + line({ write: 0, fields, ...content }, 5),
  });

  it('differs from a journal that is written as the docs describe, which opens', async () => {
    const records = [['job', { term: 9, version: 1, value: 'AP8K' }]];
    const state = await stateOn(new MemoryDisk(journal(3, { records })));
    expect(state).toMatchObject({
      ...STATE,
      records: new Map([['job', STATE.records.get('job')]]),
    });
  });

  it.each([
    { [MARKER]: '{"version":4}' },
    journal(5, {}),
    journal(3, { queues: [] }),
    journal(3, { fields: { ...fields, novelty: 1 } }),
    journal(3, { records: [['job', { term: 1, version: 1, value: null, novelty: 1 }]] }),
  ])('is refused untouched, with advice for a rollback (%#)', async (files) => {
    const disk = new MemoryDisk({ ...files, 'shop.n1.shutdown': 'unknown' });
    const before = disk.files;
    await expect(stateOn(disk)).rejects.toThrow(
      /newer release.*Start this node with that release again/,
    );
    expect(disk.files).toEqual(before);
  });
});
