import type { Mutant } from './mutant.ts';

const DOUBT = 'src/election/voter/open-doubt.ts';
const LISTS = 'src/election/reconfiguration/voter-lists.ts';
const LOCAL = 'src/election/voter/local-voter.ts';
const RECOVERY = 'src/election/voter/recovery.ts';
const STAMPS = 'src/election/voter/stamps.ts';

/** Planted bugs in what a voter assumes after a start with other settings, or with a slow clock. */
export const DOUBT_BUGS: readonly Mutant[] = [
  {
    id: 'longer-lease-ignored',
    bug: 'a voter that has forgotten does not wait out the longer lease of others (restart.R10)',
    seed: 39,
    file: LISTS,
    find: 'voter.waitOut(leaseUs, now);',
    replace: ';',
  },
  {
    id: 'longer-lease-untold',
    bug: 'a node does not tell its lease to one with a shorter lease (restart.R10)',
    schedule: 'lease-rolled-worker',
    file: LISTS,
    find: '!isOther && leaseUs < config.leaseUs',
    replace: 'false',
  },
  {
    id: 'longer-lease-unrelayed',
    bug: 'a voter does not pass on the longer lease of a node that it has heard (restart.R10)',
    schedule: 'lease-rolled-cut-off',
    file: LOCAL,
    find: 'now.elapsedUs < this.#longer.untilUs',
    replace: 'false',
  },
  {
    id: 'longer-lease-unstored',
    bug: 'a voter forgets the longer lease if it crashes during the wait (restart.R10)',
    schedule: 'lease-rolled-crash',
    file: RECOVERY,
    find: 'leaseUs > durable.wanted.leaseUs',
    replace: 'false',
  },
  {
    id: 'visitor-waited-out',
    bug: 'a status report with other times keeps a starting voter waiting (restart.R10)',
    schedule: 'lease-of-visitor',
    file: LISTS,
    find: '!isVisitor(message.from)',
    replace: 'true',
  },
  {
    id: 'diskless-unmarked',
    bug: 'a voter does not tell the others that it votes without a state directory (restart.R11)',
    seed: 59,
    file: LOCAL,
    find: '!isDurable && this.mayVote',
    replace: 'false',
  },
  {
    id: 'diskless-marked-late',
    bug: 'a voter tells that it has no state directory only when it is asked (restart.R11)',
    schedule: 'directory-left-out',
    file: LOCAL,
    find: 'this.stamps.hear(question);',
    replace: '',
  },
  {
    id: 'first-directory-outdated',
    bug: 'the first state directory of a voter counts as out of date (restart.R11)',
    schedule: 'directories-added',
    file: STAMPS,
    find: 'isEmpty && !isBypassed',
    replace: 'false',
  },
  {
    id: 'dropped-stamps-count',
    bug: 'a directory whose stamps an earlier release has dropped counts as restored (restart.R8)',
    schedule: 'rolled-back-alone',
    file: STAMPS,
    find: 'generation === 0 ? last :',
    replace: 'true ? last :',
  },
  {
    id: 'hearsay-counts',
    bug: 'a start that another voter knows only by hearsay proves a restore (restart.R8)',
    schedule: 'start-by-hearsay',
    file: STAMPS,
    find: 'seen.generation <= this.#foundGeneration',
    replace: 'false',
  },
  {
    id: 'planned-start-uncounted',
    bug: 'a planned start keeps its generation (restart.R8)',
    schedule: 'restored-over-upgrade',
    file: 'src/election/voter/generations.ts',
    find: 'this.#own = former + 1;',
    replace: 'this.#own = former;',
  },
  {
    id: 'doubt-by-clock',
    bug: 'a voter that has forgotten doubts only the terms below its own clock (record.D14)',
    seed: 121,
    file: DOUBT,
    find: 'if (!this.#hasHeardAll)',
    replace: 'if (false)',
  },
  {
    id: 'open-doubt-unread',
    bug: 'a leader trusts a record above all that a doubting voter knows (record.D14)',
    schedule: 'slow-clock-elects',
    file: 'src/election/candidate/promises.ts',
    find: 'latest.term > mayBeLostAbove',
    replace: 'false',
  },
  {
    id: 'doubt-misses-copies',
    bug: 'a doubt does not grow with the terms of a voter that answers late (record.D14)',
    schedule: 'slow-clock-not-cleared',
    file: DOUBT,
    find: 'record.term > above',
    replace: 'false',
  },
  {
    id: 'doubt-covers-all',
    bug: 'a doubt grows with every election (record.D14)',
    schedule: 'third-voter-late',
    file: DOUBT,
    find: 'term > Math.max(above, mayBeLostUpTo)',
    replace: 'term > mayBeLostUpTo',
  },
  {
    id: 'open-doubt-uninherited',
    bug: 'a voter takes over a doubt that is too low (record.D14)',
    schedule: 'slow-clock-inherited',
    file: DOUBT,
    find: 'mayBeLostAbove > 0 && highest > mayBeLostAbove',
    replace: 'false',
  },
];
