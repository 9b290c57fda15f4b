import { expect, it } from 'vitest';
import { MemoryDisk } from '../../support/memory-disk.ts';
import {
  JOURNAL,
  MARKER,
  START,
  STATE,
  directoryOn,
  opened,
  record,
  saving,
  stateOn,
  whole,
  write,
} from './helpers.ts';

const LONG = 'x'.repeat(4_096);
const formatOn = (disk) => Number(/"format":(\d+)/.exec(disk.files[JOURNAL])[1]);

it('has format 4 from its first long value until a stop without any', async () => {
  const disk = new MemoryDisk();
  let directory = await opened(disk);
  await write(directory, whole(STATE));
  await write(directory, saving('job', record(2, 'x'.repeat(256))));
  const marker = disk.files[MARKER];
  expect(formatOn(disk)).toBe(3);
  expect(await write(directory, saving('job', record(3, LONG)))).toBeNull();
  expect(formatOn(disk)).toBe(4);
  await directory.close();
  expect(formatOn(disk)).toBe(4);

  directory = await opened(disk);
  await write(directory, saving('other', record(1)));
  await write(directory, saving('job', record(4, 'short')));
  expect(formatOn(disk)).toBe(4);
  const shutdown = { boot: 7, generation: 65_537, highest: 80, holds: [] };
  await directory.writeShutdown(shutdown);
  await directory.close();
  expect([formatOn(disk), disk.files[MARKER]]).toEqual([3, marker]);
  const stored = await directoryOn(disk).read(START);
  expect(stored.shutdown).toEqual(shutdown);
  expect(stored.persistent.records.get('job')).toEqual(record(4, 'short'));
});

it('opens with more long values in one write than a line can have', async () => {
  const disk = new MemoryDisk();
  const directory = await opened(disk);
  const records = new Map(Array.from({ length: 600 }, (_, i) => [`job-${i}`, record(i, LONG)]));
  await write(directory, whole(STATE));
  for (const _ of ['as a snapshot', 'appended']) {
    expect(await write(directory, { fields: {}, records })).toBeNull();
    expect((await stateOn(disk)).records.get('job-599')).toEqual(record(599, LONG));
  }
});
