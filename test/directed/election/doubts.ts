import type { Directed } from '../directed.ts';
import { found, isolated, under } from './records.ts';
import { at, between, copies, ElectionWorld, sent } from './world.ts';

const abc = ['a', 'b', 'c'];
/** The world checks the order of terms only for `job`, and a clock that is behind can break it. */
const [NAME, OTHER] = ['name', 'other'];

/**
 * Only c runs, and it has missed Tuesday. The clocks of a and b are ten minutes behind the one from
 * which the terms came.
 */
function onlyStaleLeft(isDurable = false): ElectionWorld {
  const world = new ElectionWorld(abc, { isDurable });
  world.wallMs.set('c', 600_000);
  world.start(...abc, 'x', 'y').run(2_500);
  for (const name of [NAME, OTHER]) under(world, 'x', name, 'Monday');
  world.run(1_000).drop(isolated('c'));
  for (const name of [NAME, OTHER]) under(world, 'x', name, 'Tuesday');
  return world.kill('a', 'b');
}

const expectFlagged = (world: ElectionWorld, node: string, name: string): string | null => {
  const value = found(world, node, name);
  return value.endsWith('?') ? null : `${node} finds ${value} for '${name}', and is not told`;
};

/** Scripts in which a voter that has forgotten everything has a clock that is behind. */
export const DOUBT_SCRIPTS: readonly Directed[] = [
  {
    id: 'slow-clock-elects',
    says: 'a voter whose clock is behind flags the records of a voter that only the candidate reaches, in its first election and after it (record.D14)',
    run: () => {
      const world = onlyStaleLeft().drop(between('ac')).start('a').run(4_000);
      return expectFlagged(world, 'x', NAME) ?? expectFlagged(world, 'y', OTHER);
    },
  },
  {
    id: 'slow-clock-copies',
    says: 'a voter whose clock is behind flags the records that it copies late (record.D14)',
    run: () => {
      const world = onlyStaleLeft().start('a').run(4_000).drop().run(3_000);
      return expectFlagged(world, 'x', NAME);
    },
  },
  {
    id: 'slow-clock-inherited',
    says: 'a voter that copies from one whose clock is behind doubts the records of the third (record.D14)',
    run: () => {
      const world = onlyStaleLeft().start('a').run(4_000);
      world.drop(between('ac'), copies('a')).start('b').run(4_000).kill('a');
      return expectFlagged(world, 'x', NAME);
    },
  },
  {
    id: 'slow-clock-not-cleared',
    says: 'a voter does not give up its doubt for that of one whose clock is behind (record.D14)',
    run: () => {
      const world = onlyStaleLeft().start('a', 'b').run(4_000);
      world.drop(between('ac'), copies('a')).run(4_000).kill('a');
      return expectFlagged(world, 'x', NAME);
    },
  },
  {
    id: 'slow-clock-restarts',
    says: 'a voter that has lost its disk, and whose clock is behind, is still in doubt after a restart (record.D14)',
    run: () => {
      const world = onlyStaleLeft(true).drop(isolated('c'), isolated('b'));
      // a has lost its disk, and has already learned that the cluster is not new.
      const disk = world.disks.get('a')!;
      world.disks.set('a', { ...disk, isAdopted: false, highest: 0, records: new Map() });
      world.start('a').run(4_000).stop('a');
      return expectFlagged(world.drop(between('ac')).start('a').run(2_000), 'x', NAME);
    },
  },
  {
    id: 'slow-clocks-one-right',
    says: 'a node gets a quorum again if all voters have restarted, and only one with a right clock (restart.R6)',
    run: () => {
      const world = new ElectionWorld(abc).start(...abc, 'x').run(3_000);
      for (const name of 'bc') world.wallMs.set(name, -600_000);
      world
        .kill(...abc)
        .start('a')
        .run(4_000)
        .start('b', 'c')
        .run(4_000);
      return world.election('x').quorum.isHeld ? null : 'x has no quorum';
    },
  },
  {
    id: 'third-voter-late',
    says: 'voters without state directories that began without the third one flag no value when it comes (record.D14)',
    run: () => {
      for (const isCutOff of [false, true]) {
        const world = new ElectionWorld(abc).start('a', 'b', 'x').run(4_000);
        under(world, 'x', NAME, 'Monday');
        // b copies these from a before it gets them itself.
        world.network = (flight) => at(sent('xb')(flight) ? 150 : 1);
        for (let i = 0; i < 10; i += 1) under(world, 'x', OTHER, 'Monday');
        world.drop();
        if (isCutOff) world.drop(isolated('c'));
        world.start('c').run(4_000).drop().run(3_000).kill('a');
        const value = found(world, 'x', NAME);
        if (value !== 'Monday') return `x finds ${value}`;
      }
      return null;
    },
  },
];
