import { expect, it } from 'vitest';
import { RecordSync } from '../../src/election/voter/record-sync.ts';

// The value may be deleted before the next pass. Only after a whole one would the voter say so.
it.each([true, false])(
  'what an outsider was sent still counts only if that pass had ended: %s (record.D9)',
  (isLast) => {
    const now = { elapsedUs: 0 };
    const sync = new RecordSync({
      random: { u32: () => 1, below: () => 1 },
      durable: { wanted: { isOutsider: true }, ticket: 1, has: () => true },
      records: { hasRoomToCopy: true, lacks: () => false, possibleLoss: { markRead() {} } },
    });
    sync.begin('a', now);
    const records = [{ name: 'job', record: {} }];
    sync.take(
      { from: 'a', boot: 1, since: 0, remembers: true, changes: 9, after: '', records, isLast },
      now,
    );
    expect(sync.hasSent('a', 'job')).toBe(true);
    sync.begin('a', now);
    expect(sync.hasSent('a', 'job')).toBe(isLast);
  },
);
