import type { TestedMutant } from '../../sim/harness/mutant.ts';
import { TESTED_CRONTAB_BUGS } from './crontab.ts';
import { TESTED_DNS_BUGS } from './dns.ts';
import { TESTED_FORCED_LIST_BUGS } from './forced-lists.ts';
import { TESTED_MAINTENANCE_BUGS } from './maintenance.ts';
import { TESTED_REPLICA_BUGS } from './replicas.ts';
import { TESTED_SCHEDULE_BUGS } from './schedules.ts';
import { TESTED_SLOW_STOP_BUGS } from './slow-stops.ts';
import { TESTED_STANDING_BUGS } from './standing.ts';
import { TESTED_THREAD_BUGS } from './thread.ts';
import { TESTED_VALUE_BUGS } from './values.ts';

const GUARD = 'cli/exec/guard/guard.ts';
const BROKER = 'src/admin/leases/lease-broker.ts';
const JOURNAL = 'src/platform/storage/journal.ts';
const EXEC_TESTS = 'test/e2e/cli/exec.long.test.ts';
const FAILOVER =
  'leaves no command running when another node starts its own, even if exec is killed or stopped';
const LEASE_TESTS = 'test/admin/lease-api.test.ts';
const DIRECTORY_TESTS = 'test/platform/storage/state-directory.test.ts';

/** `test/e2e/packaging/mutants.long.test.ts` plants each of these in a copy of the checkout. */
export const TESTED_MUTANTS: readonly TestedMutant[] = [
  {
    id: 'guard-no-deadline',
    bug: 'the guard lets the command of a stopped exec run past the lease',
    file: GUARD,
    find: 'leaseEndMs = message.askedMs + message.leftMs;',
    replace: 'leaseEndMs = Infinity;',
    test: [EXEC_TESTS, FAILOVER],
  },
  {
    id: 'guard-keeps-lease',
    bug: 'the guard of a killed exec leaves the lease to expire',
    file: GUARD,
    find: 'if (releaseDatagrams === null) process.exit(0);',
    replace: 'process.exit(0);',
    test: [EXEC_TESTS, FAILOVER],
  },
  {
    id: 'guard-no-drain',
    bug: 'the guard kills a command that it has only just asked to end',
    file: GUARD,
    find: 'drainEndMs = nowMs() + options.drainMs;',
    replace: 'drainEndMs = nowMs();',
    test: [EXEC_TESTS, 'as one step of a shell'],
  },
  {
    id: 'broker-promises-more',
    bug: 'a client is promised the time that it needs to stop',
    file: BROKER,
    find: ': heldMs) - stopMs)',
    replace: ': heldMs))',
    test: [LEASE_TESTS, 'promises no more than is left of its own lease'],
  },
  {
    id: 'broker-expires-early',
    bug: 'a refresh does not put off the moment when the name is freed',
    file: BROKER,
    find: 'throwIfLost(clientLease); this.#expireLater(id, clientLease);',
    replace: 'throwIfLost(clientLease);',
    test: [LEASE_TESTS, 'frees a name for b one lease after the last refresh'],
  },
  {
    id: 'broker-frees-unasked',
    bug: 'the name is freed before the client has said that it stopped',
    file: BROKER,
    find: 'return clientLease.lost.abort(reason);',
    replace: 'return this.#free(id, String(reason));',
    test: [
      LEASE_TESTS,
      'ends by answering 410, and keeps the name and the record until the revoke',
    ],
  },
  {
    id: 'journal-not-synced',
    bug: 'an appended write counts before it is synced',
    file: JOURNAL,
    find: 'await this.#appendLines(own, change); await own.file.datasync();',
    replace: 'await this.#appendLines(own, change);',
    test: [
      'test/platform/storage/faults.test.ts',
      'the journal holds every acknowledged write, and all or nothing of any other',
    ],
  },
  {
    id: 'journal-keeps-temporaries',
    bug: 'a process that was paused before its rename replaces a newer journal',
    file: JOURNAL,
    find: 'await this.#removeTemporaries();',
    replace: '',
    test: [DIRECTORY_TESTS, 'is not overwritten by one that was paused just before its rename'],
  },
  {
    id: 'journal-second-writer',
    bug: 'what another process has appended goes unnoticed',
    file: JOURNAL,
    find: 'await readWrites(file, this.#inherited, refuseChange, () => {});',
    replace: '',
    test: [
      DIRECTORY_TESTS,
      'notices that the first went on writing, but not its probes or its close',
    ],
  },
  {
    id: 'item-close-acquits',
    bug: 'a process that keeps closing ends its trials in order, so no item is suspected',
    file: 'src/api/jobs/distribute/crashes/crash-guard.ts',
    find: 'else if (this.#isDying(record)) return;',
    replace: '',
    test: [
      'test/api/jobs/crashing-items.test.ts',
      'is named as a suspect by a node that keeps closing, with nobody to see it',
    ],
  },
  {
    id: 'hold-not-published',
    bug: 'with many leases, only renewals reach shared memory, and a new hold does not',
    file: 'src/election/candidate/leases.ts',
    find: 'this.news += 1;',
    replace: '',
    test: [
      'test/sim/shrunk.test.ts',
      'with many leases, a hold that comes just before their end reaches shared memory',
    ],
  },
  ...TESTED_CRONTAB_BUGS,
  ...TESTED_DNS_BUGS,
  ...TESTED_FORCED_LIST_BUGS,
  ...TESTED_MAINTENANCE_BUGS,
  ...TESTED_REPLICA_BUGS,
  ...TESTED_SCHEDULE_BUGS,
  ...TESTED_SLOW_STOP_BUGS,
  ...TESTED_STANDING_BUGS,
  ...TESTED_THREAD_BUGS,
  ...TESTED_VALUE_BUGS,
];
