import type { Mutant } from '../../sim/harness/mutant.ts';

const QUIET_PERIOD = 'src/node/replicas/quiet-period.ts';
const FOUNDING = 'src/node/replicas/founding.ts';

/** Each leaves out one clause of replica.F3, or of what it rests on. */
export const QUIET_PERIOD_BUGS: readonly Mutant[] = [
  {
    id: 'calm-ignores-cache',
    bug: 'replicas begin a cluster after one lease, as in 0.5, whatever a cache hides (replica.F3)',
    workload: 'replicas',
    seed: 8,
    file: QUIET_PERIOD,
    find: '+ cacheMs + marginMs',
    replace: '+ marginMs',
  },
  {
    id: 'calm-without-margin',
    bug: 'the quiet period is no longer than an answer can be old (replica.F3)',
    start: 'replica-restarts',
    file: QUIET_PERIOD,
    find: '+ cacheMs + marginMs',
    replace: '+ cacheMs',
  },
  {
    id: 'calm-until-answer',
    bug: 'the quiet period counts up to the end of the deciding look-up (replica.F3)',
    start: 'replica-restarts',
    file: FOUNDING,
    find: 'askedMs < this.#quietEndMs',
    replace: 'this.#nowMs < this.#quietEndMs',
  },
  {
    id: 'calm-outlives-group',
    bug: 'the quiet period goes on when the replicas change (replica.F3)',
    start: 'address-reused',
    file: QUIET_PERIOD,
    find: '[list, ...replicas.map(idOf)]',
    replace: '[list]',
  },
  {
    id: 'calm-outlives-list',
    bug: 'the quiet period goes on when the list of voters changes (replica.F3)',
    start: 'first-replicas',
    file: QUIET_PERIOD,
    find: '[list, ...replicas.map(idOf)]',
    replace: 'replicas.map(idOf)',
  },
  {
    id: 'calm-beside-silence',
    bug: 'the time in which a listed address is silent counts as quiet (replica.F3)',
    start: 'two-names',
    file: FOUNDING,
    find: 'if (obstacle !== null &&',
    replace: "if (obstacle !== null && obstacle.why !== 'silent-seed' &&",
  },
  {
    id: 'calm-trusts-observer',
    bug: 'the quiet period goes on when an observer takes a listed address (replica.F3)',
    start: 'observer-arrives',
    file: QUIET_PERIOD,
    find: '.every(isOld)',
    replace: '.every(Boolean)',
  },
  {
    id: 'observer-unconfirmed',
    bug: 'an observer that has ended still accounts for a listed address (replica.F1)',
    start: 'observer-arrives',
    file: FOUNDING,
    find: '...othersAt(group, this.#answer?.listed ?? [])',
    replace: '',
  },
  {
    id: 'failed-look-up-decides',
    bug: 'a part of an answer counts as the whole (replica.F1)',
    start: 'two-names',
    file: FOUNDING,
    find: 'if (failed.length > 0)',
    replace: 'if (false)',
  },
];
