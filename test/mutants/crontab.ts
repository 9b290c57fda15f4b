import type { TestedMutant } from '../../sim/harness/mutant.ts';

const SEAT = 'cli/crontab/cluster/seat.ts';
const VOTES = 'cli/crontab/cluster/votes.ts';
const LINE = 'cli/crontab/cluster/line-schedule.ts';
const SEAT_TESTS = 'test/cli/crontab/seat.test.ts';
const OLD_FILE = 'keeps a machine with an old file from running, and names it';
const POWER_CUT = 'is the last one in force in a tie after a power cut, whoever starts first';

export const TESTED_CRONTAB_BUGS: readonly TestedMutant[] = [
  {
    id: 'crontab-minority-runs',
    bug: 'the active machine keeps its crontab when most machines have another file',
    file: VOTES,
    find: 'return counts.get(own) === most &&',
    replace: 'return true &&',
    test: [SEAT_TESTS, OLD_FILE],
  },
  {
    id: 'crontab-forgets-file',
    bug: 'the voters do not keep the digest in force, so an old file can win a tie',
    file: SEAT,
    find: 'this.#candidacy.save(table.digest);',
    replace: 'void 0;',
    test: [SEAT_TESTS, POWER_CUT],
  },
  {
    id: 'crontab-first-to-start',
    bug: 'the first machine to start runs its old file at once',
    file: 'cli/crontab/cluster/turnout.ts',
    find: 'const SETTLE_MS = 10_000;',
    replace: 'const SETTLE_MS = 0;',
    test: [SEAT_TESTS, POWER_CUT],
  },
  {
    id: 'crontab-moves-at-edit',
    bug: 'the crontab leaves the machine that an edit reaches first',
    file: SEAT,
    find: 'const OUTVOTED_MS = 2_000;',
    replace: 'const OUTVOTED_MS = 0;',
    test: [SEAT_TESTS, 'stays on its machine while an edit is copied to one after another'],
  },
  {
    id: 'crontab-scatters',
    bug: 'every machine with the right file has schedules for the lines',
    file: SEAT,
    find: 'if (this.#candidacy.isLeader && this.#isSettled(table)) this.#runLines(table);',
    replace: 'this.#lines.set(table.lines, this.#offer!.settings);',
    test: [SEAT_TESTS, 'runs all lines on one machine, also one that fails, and raises no alarm'],
  },
  {
    id: 'crontab-edit-stops-run',
    bug: 'the removal of a line stops its run',
    file: LINE,
    find: 'if (this.#runTerm === null) this.stop();',
    replace: 'this.stop();',
    test: [SEAT_TESTS, 'does not stop or repeat the failing run of a line that is removed'],
  },
  {
    id: 'crontab-two-forms',
    bug: 'an interrupted run is repeated with the edited command',
    file: SEAT,
    find: 'if (this.#edits.cameBetween(run))',
    replace: 'if (false)',
    test: [SEAT_TESTS, 'repeats an interrupted run only in its own form: v2'],
  },
  {
    id: 'crontab-keeps-records',
    bug: 'the record of a removed line stays',
    file: 'cli/crontab/cluster/removal.ts',
    find: 'await on.node.removeSchedule(election);',
    replace: '',
    test: [SEAT_TESTS, 'removes the records of lines that were removed while no machine ran'],
  },
  {
    id: 'crontab-frees-early',
    bug: "an agent gives a line's lease up while its client may still run the command",
    file: 'cli/crontab/agent/lent-runs.ts',
    find: 'await freed;',
    replace: 'void freed;',
    test: [
      'test/cli/crontab/desk.test.ts',
      'lets a run finish when the agent stops, and hands the crontab over at once',
    ],
  },
  {
    id: 'hook-for-each-retry',
    bug: '--on-failure runs for each attempt that fails',
    file: 'cli/exec/failures/failure-hook.ts',
    find: 'if (retryMs !== undefined) this.#retried.add(String(election));',
    replace: 'void election;',
    test: ['test/cli/crontab/reports.test.ts', 'runs once, after the last retry, with its output'],
  },
];
