import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { silentLogger } from '../../src/common/logger.ts';
import type { PersistentState, ShutdownState } from '../../src/election/settings.ts';
import { VoterStateFile } from '../../src/platform/storage/voter-state-file.ts';

let dir: string;
beforeEach(() => (dir = mkdtempSync(join(tmpdir(), 'state-'))));
afterEach(() => rmSync(dir, { recursive: true, force: true }));
const open = (): VoterStateFile => new VoterStateFile(dir, 'shop', 'n1', silentLogger);

const first = { epoch: 0, term: 0, version: 0, voters: ['n1', 'n2'] };
const kept: PersistentState = {
  founding: 'n1,n2',
  configuration: {
    cluster: 7,
    epoch: 0,
    term: 9,
    version: 2,
    voters: ['n1', 'n2', 'n3'],
    before: first,
  },
  isAdopted: true,
  highest: 100,
  leaseUs: 2_000_000,
  generation: 65_537,
  starts: [{ voter: 'n2', generation: 131_074 }],
  records: {
    job: { term: 9, version: 1, value: Uint8Array.of(0, 255, 10) },
    cleared: { term: 8, version: 0, value: null },
  },
};
const shutdown: ShutdownState = {
  boot: 7,
  generation: 65_537,
  holds: [{ name: 'job', term: 79, instance: { name: 'n2', boot: 8 } }],
};

describe('a state directory', () => {
  it('returns the state that was written, or null if there is none', () => {
    expect(open().read()).toBeNull();
    const file = open();
    expect(file.write(kept)).toBe(true);
    expect(open().read()).toEqual(kept);
    const founded = { ...kept, configuration: { ...first, cluster: 7, before: null }, records: {} };
    expect(file.write(founded)).toBe(true);
    expect(open().read()).toEqual(founded);
  });

  it('takes nothing from a process after which another one has started', () => {
    const [former, next] = [open(), open()];
    former.write(kept);
    next.read();
    const later = { ...kept, generation: kept.generation + 1, highest: 200 };
    expect(next.write(later)).toBe(true);
    expect(former.write({ ...kept, generation: kept.generation + 2 })).toBe(false);
    expect(open().read()).toEqual(later);
  });

  it('keeps the states of different voters apart', () => {
    open().write(kept);
    expect(new VoterStateFile(dir, 'shop', 'n2', silentLogger).read()).toBeNull();
    expect(new VoterStateFile(dir, 'other', 'n1', silentLogger).read()).toBeNull();
  });

  it('throws if it cannot read a file, because a voter that forgets could elect a second leader', () => {
    const file = join(dir, 'shop.n1.voter.json');
    for (const text of [
      '',
      '{"version":2',
      '{"version":1}',
      '{"version":2}',
      '{"version":2,"founding":"n1","configuration":{"voters":5}}',
      '[]',
      'null',
      '"x"',
    ]) {
      writeFileSync(file, text);
      expect(() => open().read(), text).toThrow(expect.objectContaining({ code: 'ERR_STATE' }));
    }
  });

  it('says that a file is damaged, and which others there are', () => {
    writeFileSync(join(dir, 'shop.n1.voter.json'), '{"version":2,"found');
    writeFileSync(join(dir, 'shop.n2.voter.json'), '{}');
    expect(() => open().read()).toThrow(/the file is damaged.*voters remove/s);
    expect(open().othersFiles).toEqual(['shop.n2.voter.json']);
  });

  it('says what to do with the file of an earlier version', () => {
    writeFileSync(
      join(dir, 'shop.n1.voter.json'),
      '{"version":1,"mark":62139829878,"grantUs":2000000,"origin":0,"lineage":0,"set":null,"pending":false,"boot":7,"firstVoters":"a,b,c"}',
    );
    expect(() => open().read()).toThrow(
      /earlier version of Bellwether.*Stop all nodes.*empty their state directories/,
    );
  });

  it('notices that the last process went on writing after this one had read the state', () => {
    const [former, next] = [open(), open()];
    former.write(kept);
    next.read();
    expect(next.isReplaced).toBe(false);
    former.write({ ...kept, highest: 200 });
    expect(next.isReplaced).toBe(true);
    expect(next.write(kept)).toBe(false);
  });

  it('refuses to write a state that it could not read again', () => {
    open().write(kept);
    for (const wrong of [
      { highest: 2 ** 50 },
      { highest: Number.NaN },
      { generation: 2 ** 48 },
      { configuration: { ...kept.configuration, version: 2 ** 32 } },
      { records: { job: { term: 1, version: 1, value: new Uint8Array(257) } } },
    ])
      expect(open().write({ ...kept, ...wrong })).toBe(false);
    expect(open().read()).toEqual(kept);
  });

  it('returns the state of an orderly shutdown to one process only, and never a damaged one', () => {
    expect(open().takeShutdown()).toBeNull();
    expect(open().writeShutdown(shutdown)).toBe(true);
    expect(open().takeShutdown()).toEqual(shutdown);
    expect(open().takeShutdown()).toBeNull();
    for (const damaged of ['', '{"version":2,"boot":7}', '{"version":1,"boot":7,"holds":[]}']) {
      writeFileSync(join(dir, 'shop.n1.shutdown.json'), damaged);
      expect(open().takeShutdown(), damaged).toBeNull();
    }
    expect(readdirSync(dir)).toEqual([]);
  });

  it('that cannot be created causes ERR_STATE', () => {
    writeFileSync(join(dir, 'file'), '');
    expect(
      () => new VoterStateFile(join(dir, 'file', 'below'), 'shop', 'n1', silentLogger),
    ).toThrow(expect.objectContaining({ code: 'ERR_STATE' }));
  });

  it('returns false if it cannot write', () => {
    const file = open();
    rmSync(dir, { recursive: true });
    expect(file.write(kept)).toBe(false);
  });
});

it('a state directory that stays full is logged once', () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, error: (_: object, text: string) => void lines.push(text) };
  const file = new VoterStateFile(dir, 'shop', 'n1', logger);
  mkdirSync(join(dir, 'shop.n1.voter.json.new')); // so that no file can be created there
  for (let i = 0; i < 3; i += 1) expect(file.write(kept)).toBe(false);
  expect(lines).toEqual([expect.stringContaining('cannot be written')]);
  rmSync(join(dir, 'shop.n1.voter.json.new'), { recursive: true });
  expect(file.write(kept)).toBe(true);
});
