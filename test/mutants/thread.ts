import type { Mutant } from '../../sim/harness/mutant.ts';

const BIDS = 'src/node/elections/bids.ts';
const WATCH = 'src/node/elections/block-watch.ts';
const PUBLISHER = 'src/thread/lease-publisher.ts';

/** Planted bugs in what `maxBlockMs` adds to a node. */
export const THREAD_BUGS: readonly Mutant[] = [
  {
    id: 'hang-keeps-leases',
    bug: 'a node goes on renewing the leases of an application that hangs',
    scenario: 'hung-with-thread',
    file: BIDS,
    find: "return election.letRunOut(name, 'blocked', now);",
    replace: 'return;',
  },
  {
    id: 'hang-releases',
    bug: 'a node releases the leases of an application that hangs, although its job may still act',
    scenario: 'hung-with-thread',
    file: BIDS,
    find: "return election.letRunOut(name, 'blocked', now);",
    replace: ';',
  },
  {
    id: 'hang-still-bids',
    bug: 'a node stays a candidate while its application hangs',
    scenario: 'all-hang',
    file: BIDS,
    find: 'if (!this.#isKept(name)) election.withdraw(name);',
    replace: ';',
  },
  {
    id: 'hang-for-good',
    bug: 'a node does not bid again when the event loop turns after a hang',
    scenario: 'all-hang',
    file: BIDS,
    find: 'if (isAway(before)) this.#bidAgain();',
    replace: '',
  },
  {
    id: 'blocked-keeps-rank',
    bug: 'a blocked candidate is elected before a free one',
    scenario: 'blocked-candidate',
    file: BIDS,
    find: 'isLast ? Math.min(priority, Rank.blocked) : priority',
    replace: 'priority',
  },
  {
    id: 'hang-too-early',
    bug: 'a block is counted from the last heartbeat, so one below `maxBlockMs` costs the leases',
    scenario: 'blocked-with-thread',
    file: WATCH,
    find: 'nowUs - beatUs - this.#periodUs - this.#excusedUs',
    replace: 'nowUs - beatUs - this.#excusedUs',
  },
  {
    id: 'stop-is-a-hang',
    bug: 'a stop of the whole process is taken for a hang of the application',
    scenario: 'stopped-with-thread',
    file: WATCH,
    find: 'if (lateUs > this.#periodUs)',
    replace: 'if (false)',
  },
  {
    id: 'end-not-lowered',
    bug: 'a lost lease keeps its end in shared memory',
    scenario: 'hung-with-thread',
    file: PUBLISHER,
    find: 'this.#memory.lose(slot, reason);',
    replace: '',
  },
  {
    id: 'end-not-renewed',
    bug: 'renewals do not reach shared memory',
    scenario: 'blocked-with-thread',
    file: PUBLISHER,
    find: 'this.#memory.renew(slot, endUs);',
    replace: '',
  },
  {
    id: 'reader-ignores-suspend',
    bug: 'the application measures a lease by the monotonic clock, which stands still in a suspend',
    scenario: 'suspended-with-thread',
    file: 'src/thread/lease-reader.ts',
    find: 'const { leaderUs } = runtime.now();',
    replace: 'const leaderUs = runtime.now().elapsedUs;',
  },
];
