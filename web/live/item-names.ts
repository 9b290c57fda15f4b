import type { ItemNames } from '../../src/admin/page/live-data.ts';
import type { Timeline } from '../../src/admin/page/timeline.ts';
import { withItems } from '../../src/common/names/hashed-items.ts';

const named = (text: string, names: ItemNames): string =>
  withItems(text, (election) => names[election]);

/** Writes items in place of the hashes in the names of their elections. */
export const timelineWithItems = (timeline: Timeline, names: ItemNames): Timeline => ({
  ...timeline,
  elections: timeline.elections.map((election) => named(election, names)),
  tenures: timeline.tenures.map((one) => ({ ...one, election: named(one.election, names) })),
  beliefs: timeline.beliefs.map(([atMs, observer, election, ...rest]) => [
    atMs,
    observer,
    named(election, names),
    ...rest,
  ]),
});
