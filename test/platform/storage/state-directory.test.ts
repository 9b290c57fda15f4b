import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { silentLogger } from '../../../src/common/logger.ts';
import type { ShutdownState } from '../../../src/election/persistence.ts';
import { StateDirectory } from '../../../src/platform/storage/state-directory.ts';
import { MemoryDisk } from '../../support/memory-disk.ts';
import {
  JOURNAL,
  MARKER,
  PROBE,
  START,
  STATE,
  applied,
  directoryOn,
  manyRecords,
  opened,
  record,
  saving,
  stateOn,
  whole,
  write,
} from './helpers.ts';
import { fakeAllTimers } from '../../support/fake-time.ts';
import { WAIT_MS } from '../../support/wait.ts';

const SHUTDOWN: ShutdownState = {
  boot: 7,
  generation: 65_537,
  highest: 80,
  holds: Array.from({ length: 600 }, (_, i) => ({
    name: `job-${i}`,
    term: 79,
    instance: { name: 'n2', boot: 8 },
  })),
};

async function inUse(logger = silentLogger) {
  const disk = new MemoryDisk();
  const directory = await opened(disk, logger);
  expect(await write(directory, whole(STATE))).toBeNull();
  return { disk, directory };
}

function collecting() {
  const lines: string[] = [];
  const add = (_: object, text: string) => void lines.push(text);
  return { lines, logger: { ...silentLogger, warn: add, error: add } };
}

describe('a state directory on a real disk', () => {
  let dir: string;
  beforeEach(() => (dir = mkdtempSync(join(tmpdir(), 'state-'))));
  afterEach(() => rmSync(dir, { recursive: true, force: true }));
  const open = (name = 'n1', cluster = 'shop', at = dir) =>
    StateDirectory.open(at, { cluster, name }, silentLogger);
  const stored = async (name?: string, cluster?: string) =>
    (await (await open(name, cluster)).read(START)).persistent;

  it('returns what was written, to this node only', async () => {
    const directory = await open();
    expect(await directory.read(START)).toEqual({ persistent: null, shutdown: null });
    const change = {
      fields: { highest: 200 },
      records: new Map([
        ['job', null],
        ['next', record(1)],
      ]),
    };
    for (const each of [whole(STATE), PROBE, change])
      expect(await write(directory, each)).toBeNull();
    await directory.close();
    expect(await stored()).toEqual(applied(STATE, change));
    expect(await stored('n2')).toBeNull();
    expect(await stored('n1', 'other')).toBeNull();
    expect((await open('n2')).othersFiles).toEqual([MARKER]);
    expect(readdirSync(dir).sort()).toEqual([JOURNAL, MARKER]);
  });

  it('takes nothing from a process after which another one has written', async () => {
    const [former, next] = [await open(), await open()];
    await former.read(START);
    await write(former, whole(STATE));
    await next.read(START);
    expect(await write(next, saving('job', record(5)))).toBeNull();
    expect(await write(former, saving('job', record(4)))).toMatch(/another process/);
    await Promise.all([former.close(), next.close()]);
    expect(await stored()).toEqual(applied(STATE, saving('job', record(5))));
  });

  it('causes ERR_STATE if it cannot be created, and a failed write if it is gone', async () => {
    writeFileSync(join(dir, 'file'), '');
    await expect(open('n1', 'shop', join(dir, 'file', 'below'))).rejects.toMatchObject({
      code: 'ERR_STATE',
    });
    const directory = await open();
    await directory.read(START);
    await write(directory, whole(STATE));
    rmSync(dir, { recursive: true });
    expect(await write(directory, saving('job', record(2)))).toBe('ENOENT');
  });
});

describe('a write', () => {
  it('costs what changed and one sync, however large the state is', async () => {
    const { disk, directory } = await inUse();
    await write(directory, manyRecords(5_000));
    const [calls, bytes] = [disk.calls.length, disk.bytesWritten];
    await write(directory, saving('job', record(2)));
    expect(disk.calls.slice(calls)).toEqual(['write', 'datasync', 'inode']);
    expect(disk.bytesWritten - bytes).toBeLessThan(120);
  });

  it('never answers synchronously, even when the directory is closed', async () => {
    const { directory } = await inUse();
    await directory.close();
    const done = vi.fn();
    directory.write(PROBE, done);
    expect(done).not.toHaveBeenCalled();
    await vi.waitFor(
      () => expect(done).toHaveBeenCalledWith('the state directory is closed'),
      WAIT_MS,
    );
  });

  it('is refused if the journal could not be read again', async () => {
    const { disk, directory } = await inUse();
    for (const fields of [
      { highest: 2 ** 50 },
      { highest: Number.NaN },
      { generation: 2 ** 48 },
      { configuration: { ...STATE.configuration, version: -1 } },
    ])
      expect(await write(directory, { ...PROBE, fields })).toMatch(/^malformed/);
    expect(await write(directory, saving('job', record(1, 'x'.repeat(4_097))))).toMatch(
      /^malformed/,
    );
    expect(await write(directory, saving('a name', record(1)))).toMatch(/^malformed/);
    expect(await stateOn(disk)).toEqual(STATE);
    expect(await write(await opened(new MemoryDisk()), saving('job', record(1)))).toMatch(
      /^malformed/,
    );
  });

  it('applies to the state that the node has accepted, not to the one that was read', async () => {
    const { disk } = await inUse();
    const directory = directoryOn(disk);
    await directory.read(START, (stored) => ({ ...stored!, founding: 'a,b,c' }));
    await write(directory, { ...PROBE, fields: { highest: 200 } });
    expect(await stateOn(disk)).toEqual({ ...STATE, founding: 'a,b,c', highest: 200 });
  });

  it('brings back files that somebody has deleted', async () => {
    const { disk, directory } = await inUse();
    await disk.unlink(JOURNAL);
    await disk.unlink(MARKER);
    expect(await write(directory, saving('job', record(2)))).toBeNull();
    expect(await stateOn(disk.afterPowerCut(1))).toEqual(applied(STATE, saving('job', record(2))));
    expect(Object.keys(disk.files).sort()).toEqual([JOURNAL, MARKER]);
  });
});

describe('a large state', () => {
  it(
    'is written, compacted and read in small steps, one system call at a time',
    { tags: 'slow' },
    async () => {
      const { disk, directory } = await inUse();
      let largest = 0;
      let before = disk.bytesWritten;
      disk.before = () => {
        largest = Math.max(largest, disk.bytesWritten - before);
        before = disk.bytesWritten;
      };
      const change = manyRecords(65_536);
      const ends = [
        write(directory, change),
        directory.writeShutdown(SHUTDOWN),
        directory.isReplaced(),
      ];
      expect(await Promise.all(ends)).toEqual([null, undefined, false]);
      await directory.close();
      expect(disk.files[JOURNAL]!.includes('"write":2')).toBe(false); // a snapshot and the seal
      expect(largest).toBeLessThan(128 * 1_024);
      const state = await stateOn(disk);
      expect(state!.records.size).toBe(65_536 + STATE.records.size);
      expect(state!.records.get('name-65535')).toEqual(change.records.get('name-65535'));
      expect([disk.mostAtOnce, disk.openFiles]).toEqual([1, 0]);
    },
  );
});

describe('compaction', () => {
  const batch = (version: number) => manyRecords(100, version, 'x'.repeat(256));

  it('keeps the journal small, and leaves the marker alone', async () => {
    const { disk, directory } = await inUse();
    const marker = await disk.inode(MARKER);
    for (let version = 1; version <= 100; version += 1) {
      await write(directory, batch(version));
      expect(disk.used).toBeLessThan(1_300_000);
    }
    await directory.close();
    expect(await stateOn(disk)).toEqual(applied(STATE, batch(100)));
    expect(await write(await opened(disk), PROBE)).toBeNull();
    expect(await disk.inode(MARKER)).toBe(marker);
  });

  it('that fails is reported, and stops no write', async () => {
    const { lines, logger } = collecting();
    const { disk, directory } = await inUse(logger);
    let latest = '';
    disk.fault = (call, name) => (call === 'write' && name === latest ? 'ENOSPC' : undefined);
    disk.before = (call, name) => void (call === 'create' && (latest = name));
    for (let version = 1; version <= 40; version += 1)
      expect(await write(directory, batch(version))).toBeNull();
    expect(lines).toEqual([expect.stringContaining('cannot be compacted')]);
    expect(Object.keys(disk.files).sort()).toEqual([JOURNAL, MARKER]);
    expect(await stateOn(disk.afterPowerCut(1))).toEqual(applied(STATE, batch(40)));
  });

  it('loses nothing if the power fails at any of its steps', { tags: 'slow' }, async () => {
    const { disk, directory } = await inUse();
    for (let version = 1; version <= 25; version += 1) await write(directory, batch(version));
    let version = 25;
    const cuts: { found: MemoryDisk; version: number }[] = [];
    disk.before = (call) => {
      if (call === 'create' || cuts.length > 0)
        cuts.push({ found: disk.afterPowerCut(cuts.length), version });
    };
    while (cuts.length === 0) {
      await write(directory, batch(version + 1));
      version += 1;
      await directory.isReplaced(); // waits for the compaction
    }
    expect(cuts.length).toBeGreaterThan(8);
    for (const cut of cuts)
      expect(await stateOn(cut.found)).toEqual(applied(STATE, batch(cut.version)));
  });
});

describe('a disk that fails', () => {
  it.each(['EROFS', 'EIO', 'ENOSPC'])(
    'with %s is named, logged once, and used again later',
    async (code) => {
      const { lines, logger } = collecting();
      const { disk, directory } = await inUse(logger);
      disk.fault = (call) => (['create', 'write', 'truncate'].includes(call) ? code : undefined);
      const change = saving('job', record(2));
      for (const each of [PROBE, change, change]) expect(await write(directory, each)).toBe(code);
      expect(lines).toEqual([expect.stringContaining('cannot be written')]);
      disk.fault = () => undefined;
      expect(await write(directory, change)).toBeNull();
      expect(await stateOn(disk.afterPowerCut(1))).toEqual(applied(STATE, change));
    },
  );

  it('leaves no lines of a failed write behind a shorter one that takes its place', async () => {
    const { disk, directory } = await inUse();
    disk.capacity = disk.used + 250_000;
    expect(await write(directory, manyRecords(800, 1, 'x'.repeat(256)))).toBe('ENOSPC');
    expect(await write(directory, manyRecords(800, 2))).toBeNull();
    expect(await stateOn(disk)).toEqual(applied(STATE, manyRecords(800, 2)));
  });

  it('is found full by each probe, while small writes still fit into the reserve', async () => {
    const { disk, directory } = await inUse();
    await write(directory, saving('job', record(2)));
    disk.capacity = disk.used;
    for (let version = 3; version < 6; version += 1) {
      expect(await write(directory, PROBE)).toBe('ENOSPC');
      expect(await write(directory, saving('job', record(version)))).toBeNull();
    }
  });

  it('is found by a probe before anything was stored, which leaves no file', async () => {
    const disk = new MemoryDisk();
    const directory = await opened(disk);
    expect(await write(directory, PROBE)).toBeNull();
    disk.capacity = 0;
    expect(await write(directory, PROBE)).toBe('ENOSPC');
    expect(disk.files).toEqual({});
  });

  it('to read causes ERR_STATE', async () => {
    const { disk } = await inUse();
    disk.fault = (call, name) => (call === 'read' && name === JOURNAL ? 'EIO' : undefined);
    await expect(stateOn(disk)).rejects.toThrow(/journal cannot be read.*EIO/);
  });

  it('to answer holds up close() for two seconds at most', async () => {
    fakeAllTimers();
    try {
      const { disk, directory } = await inUse();
      disk.before = () => new Promise(() => {});
      directory.write(PROBE, () => {});
      const closed = vi.fn();
      void directory.close().then(closed);
      await vi.advanceTimersByTimeAsync(1_999);
      expect(closed).not.toHaveBeenCalled();
      await vi.advanceTimersByTimeAsync(1);
      expect(closed).toHaveBeenCalled();
    } finally {
      vi.useRealTimers();
    }
  });
});

describe('a second process', () => {
  it('that only reads disturbs nothing', async () => {
    const { disk, directory } = await inUse();
    const before = disk.files;
    await (await opened(disk)).close();
    expect(disk.files).toEqual(before);
    expect(await write(directory, saving('job', record(2)))).toBeNull();
  });

  it('notices that the first went on writing, but not its probes or its close', async () => {
    const { disk, directory } = await inUse();
    const next = await opened(disk);
    await write(directory, PROBE);
    expect(await next.isReplaced()).toBe(false);
    await write(directory, saving('job', record(2)));
    const last = await opened(disk);
    await directory.close();
    expect(await next.isReplaced()).toBe(true);
    expect(await write(next, PROBE)).toMatch(/another process/);
    expect(await write(last, PROBE)).toBeNull();
    expect(await stateOn(disk)).toEqual(applied(STATE, saving('job', record(2))));
  });

  it('that was overtaken is told so once, and leaves the other files to its successor', async () => {
    const { disk, directory } = await inUse();
    directory.onReplaced = vi.fn();
    await write(await opened(disk), saving('job', record(2)));
    expect([await directory.isReplaced(), await directory.isReplaced()]).toEqual([true, true]);
    expect(directory.onReplaced).toHaveBeenCalledOnce();
    const before = Object.keys(disk.files);
    directory.jobs.write([]);
    await directory.close();
    expect(Object.keys(disk.files)).toEqual(before);
  });

  it('is noticed in a directory that was empty when both started', async () => {
    const disk = new MemoryDisk();
    const [a, b] = [await opened(disk), await opened(disk)];
    expect(await write(a, whole(STATE))).toBeNull();
    expect(await write(b, whole({ ...STATE, highest: 1 }))).toMatch(/another process/);
    expect(await stateOn(disk)).toEqual(STATE);
  });

  it('is not overwritten by one that was paused just before its rename', async () => {
    const { disk } = await inUse();
    const paused = await opened(disk);
    disk.before = async (call) => {
      if (call !== 'rename') return;
      disk.before = () => {};
      expect(await write(await opened(disk), saving('job', record(3)))).toBeNull();
    };
    expect(await write(paused, saving('job', record(2)))).not.toBeNull();
    expect(await write(paused, saving('job', record(2)))).toMatch(/another process/);
    await paused.writeShutdown(SHUTDOWN);
    expect(await directoryOn(disk).read(START)).toEqual({
      persistent: applied(STATE, saving('job', record(3))),
      shutdown: null,
    });
  });
});

describe('the state of an orderly shutdown', () => {
  const taken = async (disk: MemoryDisk) => (await directoryOn(disk).read(START)).shutdown;

  it('goes to one process only, also across a power cut', async () => {
    const { disk, directory } = await inUse();
    await directory.writeShutdown(SHUTDOWN);
    const synced = new MemoryDisk(disk.files);
    expect(await taken(synced)).toEqual(SHUTDOWN);
    for (let seed = 0; seed < 8; seed += 1)
      expect(await taken(synced.afterPowerCut(seed))).toBeNull();
  });

  it('is not used if it is damaged or cannot be deleted', async () => {
    const { disk, directory } = await inUse();
    await directory.writeShutdown(SHUTDOWN);
    const name = 'shop.n1.shutdown';
    const content = disk.files[name]!;
    disk.fault = (call) => (call === 'unlink' ? 'EROFS' : undefined);
    expect(await taken(disk)).toBeNull();
    disk.fault = () => undefined;
    for (const damaged of [
      '',
      content.subarray(0, -9),
      content.toString().replace('job-7', 'job-8'),
    ]) {
      disk.put(name, damaged);
      expect(await taken(disk)).toBeNull();
      expect(disk.files[name]).toBeUndefined();
    }
  });
});
