import { RecordRead } from '../../../src/election/record-read.ts';
import type { Directed } from '../directed.ts';
import { restoredB, warned } from './disks.ts';
import { deletedWithoutC, isolated, under } from './records.ts';
import { type ElectionWorld, between, text, worldWithoutLeader } from './world.ts';

const DURABLE = { isDurable: true };
let nonces = 0;

/**
 * Begins to read `job` on `node`, without its lease.
 *
 * @returns A function that goes on for at most `forMs`. Its result is as in `found`, or `nothing`.
 */
function reader(world: ElectionWorld, node: string): (forMs: number) => string {
  const election = world.election(node);
  const read = new RecordRead('job', () => (nonces += 1));
  election.onPeeked = (answer) => read.take(answer);
  return (forMs) => {
    for (let ms = 0; ms < forMs; ms += 50) {
      for (const voter of read.missing(election.configuration))
        election.peek(voter, read.nonce, read.after);
      world.run(50);
      const record = read.finish(election.configuration);
      if (record === null) continue;
      return `${record.value === null ? 'none' : text(record.value as Uint8Array)}${record.mayBeLost ? '?' : ''}`;
    }
    return 'nothing';
  };
}

const expectRead = (value: string, expected: string): string | null =>
  value === expected ? null : `the read gives ${value}, not ${expected}`;

const hasRecord = (world: ElectionWorld, voter: string): boolean =>
  world.disks.get(voter)!.records.has('job');

/** Scripts about reading a record without its lease. */
export const PEEK_SCRIPTS: readonly Directed[] = [
  {
    id: 'peek-missed-deletion',
    says: 'a read needs a majority, and sees a deletion that one of it has missed (record.D15)',
    run: () => {
      const world = deletedWithoutC('xy').drop(between('ca', 'cb', 'ya', 'yb'));
      const read = reader(world, 'y');
      const alone = expectRead(read(1_000), 'nothing');
      world.drop(between('ca', 'cb', 'ya'));
      return alone ?? expectRead(read(500), 'none');
    },
  },
  {
    id: 'peek-dropped-tombstone',
    says: 'a tombstone that is dropped between two answers does not bring the value back (record.D15)',
    run: () => {
      const world = deletedWithoutC('xy').drop(between('ca', 'cb', 'ya', 'yb'));
      const read = reader(world, 'y');
      read(100);
      if (hasRecord(world.drop(isolated('y')).run(8_000), 'a')) return 'a has kept the tombstone';
      world.drop();
      return expectRead(read(500), 'none');
    },
  },
  {
    id: 'peek-keeps-no-tombstone',
    says: 'voters drop a tombstone although a node without a vote keeps reading (record.D15, D9)',
    run: () => {
      const world = worldWithoutLeader('xy', DURABLE);
      under(world, 'x', 'job', 'Monday');
      reader(world, 'y')(100);
      under(world, 'x', 'job', null);
      for (let reads = 0; reads < 20; reads += 1) reader(world.run(400), 'y')(100);
      return hasRecord(world, 'a') ? 'a has kept the tombstone' : null;
    },
  },
  {
    id: 'peek-restored-disk',
    says: 'a restored voter answers no read before it is checked, and a read is no check (record.D15, restart.R8)',
    run: () => {
      const world = restoredB();
      // Only the read of c reaches b at first.
      const isRead = ({ message }: Parameters<ElectionWorld['network']>[0]): boolean =>
        message.type === 'recalled' || (message.type === 'recall' && message.after !== '');
      world.drop((flight) => between('bc')(flight) && !isRead(flight)).start('b', 'c');
      const read = reader(world, 'c');
      const early = expectRead(read(500), 'nothing');
      world.drop();
      const checked = expectRead(read(3_000), 'nothing') ?? warned(world, 'b', 'state-restored');
      world.start('a');
      return early ?? checked ?? expectRead(read(8_000), 'Wednesday');
    },
  },
  {
    id: 'peek-after-loss',
    says: 'a read is told when the voters may have lost the value (record.D15, D7)',
    run: () => {
      const world = worldWithoutLeader('xy');
      under(world, 'x', 'job', 'Monday');
      world.kill('a', 'b', 'c').start('a', 'b', 'c');
      return expectRead(reader(world, 'y')(6_000), 'none?');
    },
  },
];
