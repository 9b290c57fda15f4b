import type { TestedMutant } from '../../sim/harness/mutant.ts';

const TESTS = 'test/api/leadership/standing.test.ts';
const DROPS = 'src/api/leadership/stand-back/lease-loss-counter.ts';
const STANDING = 'src/api/leadership/stand-back/stand-back-tracker.ts';
const MISSED = 'src/api/leadership/stand-back/missed-handovers.ts';
const MISSED_TESTS = 'test/api/leadership/missed-handovers.test.ts';
const THIRD_DROP = 'stands back at the third drop, and gets one try ten minutes later';

/** The swarm judges no placement over minutes, so tests find these. */
export const TESTED_STANDING_BUGS: readonly TestedMutant[] = [
  {
    id: 'drops-never-add-up',
    bug: 'work returns to a node however often it drops it (standing.B1)',
    file: STANDING,
    find: '(before?.drops ?? 0) + 1',
    replace: '1',
    test: [TESTS, THIRD_DROP],
  },
  {
    id: 'own-return-is-a-drop',
    bug: 'a sole candidate stands back (standing.B2)',
    file: DROPS,
    find: 'if (leader === this.#backend.settings.name) return;',
    replace:
      'if (leader === this.#backend.settings.name) loss.isBack = this.#standBack.countDrop(job, loss.cause, loss.heldSinceMs) === null;',
    test: [TESTS, 'if it is the only candidate'],
  },
  {
    id: 'outage-of-all-is-a-drop',
    bug: 'the last node to return from an outage of all is blamed (standing.B3)',
    file: DROPS,
    find: 'if (wasHit) takeBack();',
    replace: '',
    test: [TESTS, 'after outages of all from which it returns last'],
  },
  {
    id: 'shared-illness-is-a-drop',
    bug: 'the first node to notice that the database is gone is blamed (standing.B3)',
    file: 'src/api/leadership/health/health-watch.ts',
    find: 'if (isGood === false) this.onBadAnswer(!this.#hasPassed);',
    replace: '',
    test: [TESTS, 'if the health checks of all fail, one after the other'],
  },
  {
    id: 'checkpoint-clears-death',
    bug: 'a run that has saved a checkpoint dies uncounted (standing.B4)',
    file: 'src/api/jobs/schedule/schedule-runner.ts',
    find: '|| this.#isAtRisk',
    replace: '',
    test: [TESTS, 'is counted also if the run has saved a checkpoint'],
  },
  {
    id: 'deaf-node-gets-offers',
    bug: 'items are released again and again for a node that never takes them (standing.B5)',
    file: MISSED,
    find: 'if (leader !== offer.to && !isOwnFault()) this.#count(job, offer);',
    replace: '',
    test: [TESTS, 'offers no items to a node that hears too little to take them'],
  },
  {
    id: 'deaf-node-gets-workers',
    bug: 'a worker is released again and again for a node that never takes it (standing.B5)',
    file: 'src/api/leadership/lead.ts',
    find: 'placed.noteOffer(verdict.to);',
    replace: '',
    test: [MISSED_TESTS, 'is passed over after three in a row, and the leader says so'],
  },
  {
    id: 'taken-handover-keeps-count',
    bug: 'a handover that is taken leaves the count of missed ones (standing.B5)',
    file: MISSED,
    find: 'leader === offer.to && misses &&',
    replace: 'false &&',
    test: [MISSED_TESTS, 'is not passed over if it takes one in between'],
  },
  {
    id: 'uncordon-keeps-wait',
    bug: 'a repaired node must wait ten minutes (standing.B6)',
    file: 'src/api/leadership/placement.ts',
    find: 'this.standBack.giveTryToAll();',
    replace: '',
    test: [TESTS, 'gets its work back after uncordon, and loses it with the next drop'],
  },
  {
    id: 'one-node-carries-all',
    bug: 'one node gets all items if the others stand back (standing.B7)',
    file: 'src/api/jobs/distribute/share-tags.ts',
    find: 'for (const shares of all.values()) shareIfMostStandBack(shares);',
    replace: '',
    test: [TESTS, 'gets a share if most nodes stand back'],
  },
];
