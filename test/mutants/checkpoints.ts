import type { Mutant } from '../../sim/harness/mutant.ts';

const VOTER_READ = 'src/election/values/voter-read.ts';
const READ = 'src/election/record-read.ts';

/** Planted bugs in reads without a lease, and in the value that runs pass on. */
export const CHECKPOINT_BUGS: readonly Mutant[] = [
  {
    id: 'peek-of-minority',
    bug: 'a read without a lease believes a single voter (record.D15)',
    script: 'peek-missed-deletion',
    file: VOTER_READ,
    find: 'Math.max(1, majorityOf(list.voters.length))',
    replace: '1',
  },
  {
    id: 'peek-asks-once',
    bug: 'a read believes a value although another voter has no record (record.D15)',
    script: 'peek-dropped-tombstone',
    file: READ,
    find: 'mayBeDeleted && this.beginSecondRound()',
    replace: 'false',
  },
  {
    id: 'peek-with-digest',
    bug: 'a read is sent under the list of voters, and passes for a copy (record.D15)',
    script: 'peek-keeps-no-tombstone',
    file: 'src/election/election.ts',
    find: 'stamp: null }, NO_LIST)',
    replace: 'stamp: null })',
  },
  {
    id: 'peek-before-serving',
    bug: 'a voter answers a read during the wait after its start (record.D15)',
    script: 'peek-restored-disk',
    file: 'src/election/voter/local-voter.ts',
    find: '(!isPeek || this.isServing(now))',
    replace: 'true',
  },
  {
    id: 'peek-of-forgetful',
    bug: 'a read counts a voter that does not vouch for its records (record.D15)',
    script: 'peek-after-loss',
    file: VOTER_READ,
    find: 'answer.remembers &&',
    replace: '',
  },
  {
    id: 'peek-without-doubt',
    bug: 'a read does not pass on the doubts of the voters (record.D15)',
    script: 'peek-after-loss',
    file: READ,
    find: 'mayBeLostUpTo: upTo',
    replace: 'mayBeLostUpTo: 0',
  },
  {
    id: 'run-value-outlives-run',
    bug: 'a run can save after its function has ended',
    workload: 'jobs',
    file: 'src/api/jobs/schedule/run-value.ts',
    find: "if (this.#isOver) throw this.#refusal('has ended');",
    replace: '',
  },
  {
    id: 'run-value-outlives-removal',
    bug: 'the removal of a schedule leaves the value of its runs',
    workload: 'jobs',
    file: 'src/api/jobs/schedule/controls/schedule-removal.ts',
    find: 'await this.#parts.locks.withLock(runValueOf(this.#name), deleteSaved, { signal });',
    replace: '',
  },
];
