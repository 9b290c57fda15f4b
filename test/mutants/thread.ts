import type { Mutant, TestedMutant } from '../../sim/harness/mutant.ts';

const BIDS = 'src/node/elections/bids.ts';
const WATCH = 'src/node/elections/block-watch.ts';
const WORK = 'src/node/options/work.ts';
const BACKEND = 'src/node/thread/remote-backend.ts';
const RULES = 'test/api/guest/block-rules.test.ts';
const PUBLISHER = 'src/node/thread/lease-publisher.ts';

/** Planted bugs in what its thread adds to a node. */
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
    find: 'this.#memory.lose(slot, change.reason);',
    replace: ';',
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
    file: 'src/node/thread/lease-reader.ts',
    find: 'const { leaderUs } = runtime.now();',
    replace: 'const leaderUs = runtime.now().elapsedUs;',
  },
  {
    id: 'item-counts-as-idle',
    bug: 'a short block releases the lease of an item (thread.T5)',
    file: WORK,
    find: "item: { stop: 'at-once', isSeen: true, block: 'limited'",
    replace: "item: { stop: 'at-once', isSeen: true, block: 'idle'",
    workload: 'jobs',
  },
];

export const TESTED_THREAD_BUGS: readonly TestedMutant[] = [
  {
    id: 'block-ends-lock',
    bug: 'a lock bears no longer a block than a worker does (thread.T5)',
    file: WORK,
    find: "lock: { stop: 'after-grace', isSeen: true, block: 'unlimited'",
    replace: "lock: { stop: 'after-grace', isSeen: true, block: 'limited'",
    test: [RULES, 'a lock lasts until its function ends'],
  },
  {
    id: 'block-ends-acquired',
    bug: 'a lease from tryAcquire bears no longer a block than a worker does',
    file: WORK,
    find: "acquired: { stop: 'at-once', isSeen: false, block: 'unlimited'",
    replace: "acquired: { stop: 'at-once', isSeen: false, block: 'limited'",
    test: [
      'test/api/jobs/stopping.test.ts',
      'a lease from tryAcquire survives a blocked event loop',
    ],
  },
  {
    id: 'block-ends-run',
    bug: 'a scheduled run bears no longer a block than a worker does (thread.T5)',
    file: WORK,
    find: "run: { stop: 'after-grace', isSeen: true, block: 'unlimited'",
    replace: "run: { stop: 'after-grace', isSeen: true, block: 'limited'",
    test: [RULES, 'a run lasts until it ends, and can still save'],
  },
  {
    id: 'idle-lease-runs-out',
    bug: 'a blocked node lets an idle lease run out, so the next run is late',
    file: BIDS,
    find: "this.#ruleOf(name) !== 'idle' || term === 0",
    replace: 'true',
    test: [RULES, 'a standby begins a run on time if the block began a lease and 0 ms earlier'],
  },
  {
    id: 'run-never-ends',
    bug: 'a schedule bears any block also between its runs',
    file: 'src/api/jobs/schedule/schedule-runner.ts',
    find: 'stopping.setInRun(this.#lease, false);',
    replace: '',
    test: [RULES, 'a standby begins a run on time if the block began a lease and 0 ms earlier'],
  },
  {
    id: 'idle-lease-promises-too-much',
    bug: 'an idle lease shows more time than is left until its release',
    file: BACKEND,
    find: 'Math.min(leftMs, ms(releaseUs - this.runtime.elapsedUs()))',
    replace: 'leftMs',
    test: [
      RULES,
      'an idle schedule bears a block of a second, and promises no time beyond its release',
    ],
  },
  {
    id: 'block-ends-run-value',
    bug: 'a run cannot save after a long block',
    file: WORK,
    find: "value: { stop: 'never', isSeen: false, block: 'unlimited'",
    replace: "value: { stop: 'never', isSeen: false, block: 'limited'",
    test: [RULES, 'a run lasts until it ends, and can still save'],
  },
  {
    id: 'lent-lock-bears-blocks',
    bug: 'a blocked node keeps a lock that its client has long lost',
    file: WORK,
    find: "lent: { stop: 'at-once', isSeen: true, block: 'idle'",
    replace: "lent: { stop: 'at-once', isSeen: true, block: 'unlimited'",
    test: [RULES, 'a lock that is lent to another program is soon free'],
  },
  {
    id: 'block-ends-unnoticed',
    bug: 'the application goes on after a block without waiting for what its node has decided',
    file: BACKEND,
    find: "this.#channel.ask(['view', 'endBlock', []]);",
    replace: ';',
    test: [
      RULES,
      'a waiter does not keep a lock from others, and bids again as soon as its loop turns',
    ],
  },
  {
    id: 'long-block-unreported',
    bug: 'a node that keeps its leases through a long block says nothing',
    file: 'src/node/diagnostics/long-block.ts',
    find: 'jobList.change([{ ...row, kept }]);',
    replace: '',
    test: [RULES, '`status` on another node names a long block for as long as it lasts'],
  },
];
