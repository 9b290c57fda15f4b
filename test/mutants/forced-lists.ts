import type { Mutant, TestedMutant } from '../../sim/harness/mutant.ts';

const LISTS = 'src/election/reconfiguration/voter-lists.ts';
const QUESTION = 'src/election/reconfiguration/list-question.ts';
const REPLICA = 'src/node/replicas/replica.ts';
const TESTS = 'test/node/replicas/late-lists.test.ts';

export const FORCED_LIST_BUGS: readonly Mutant[] = [
  {
    id: 'tentative-unasked',
    bug: 'any datagram can bring a forced list, as in 0.6 (config.F3)',
    script: 'first-list-by-late-datagram',
    file: LISTS,
    find: 'if (!message.isTentative) return true;',
    replace: 'return true;',
  },
  {
    id: 'tentative-at-observer',
    bug: 'any node holds a tentative list (config.F3)',
    script: 'first-list-by-observer',
    file: LISTS,
    find: 'config.isReplica === true ||',
    replace: 'true ||',
  },
  {
    id: 'tentative-any-answer',
    bug: 'the answer to an earlier question brings a tentative list (config.F3)',
    script: 'first-list-by-late-datagram',
    file: QUESTION,
    find: 'nonce === this.#nonce &&',
    replace: 'nonce !== 0 &&',
  },
  {
    id: 'tentative-late-answer',
    bug: 'a question for a tentative list stays open (config.F3)',
    script: 'first-list-by-late-datagram',
    file: QUESTION,
    find: '&& this.isOpen(now)',
    replace: '&& nonce !== 0',
  },
  {
    id: 'tentative-for-ever',
    bug: 'a quorum does not prove a forced list (config.F3)',
    script: 'forced-list-after-restart',
    file: LISTS,
    find: 'durable.set({ isTentative: false }); if (this.#configuration.voters.includes(self))',
    replace: 'if (false)',
  },
  {
    id: 'force-below-tentative',
    bug: 'a force ignores the epoch of a list that its node has not taken (config.F3)',
    script: 'force-above-tentative',
    file: LISTS,
    find: 'Math.max(epoch, this.#heardEpoch)',
    replace: 'epoch',
  },
  {
    id: 'leaps-outrun-clock',
    bug: 'each founding adds a whole leap to the terms, as in 0.6 (config.F2)',
    script: 'quick-foundings',
    file: 'src/election/voter/recovery.ts',
    find: 'Math.min(LEAP, most)',
    replace: 'LEAP',
  },
];

export const TESTED_FORCED_LIST_BUGS: readonly TestedMutant[] = [
  {
    id: 'asking-replica-confirms',
    bug: 'a replica that asks for a list still confirms its former one (config.F3)',
    file: REPLICA,
    find: '? ASKING :',
    replace: '? this.#ended.list :',
    test: [TESTS, 'no cluster begins while another replica waits for a list'],
  },
];
