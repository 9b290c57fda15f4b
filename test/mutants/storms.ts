import type { Mutant } from '../../sim/harness/mutant.ts';

const SYNC = 'src/membership/dissemination/sync-client.ts';

export const STORM_BUGS: readonly Mutant[] = [
  {
    id: 'gossip-feeds-itself',
    bug: 'a large cluster gossips and accuses like a small one, as in 0.6 (member.G2, member.G3)',
    scenario: 'power-returns',
    file: 'src/membership/context.ts',
    find: 'this.table.activeCount > COVERAGE_MAX || !this.hasHadMembers',
    replace: 'false',
  },
  {
    id: 'gossip-without-ceiling',
    bug: 'a round of gossip costs nothing (member.G2)',
    script: 'gossip-ceiling',
    file: 'src/membership/dissemination/gossip.ts',
    find: '+ strain.factor * roundUs',
    replace: '',
  },
  {
    id: 'strain-without-patience',
    bug: 'a suspicion is as short under overload as in a calm (member.G3)',
    script: 'strained-patience',
    file: 'src/membership/state/merge.ts',
    find: 'strain.patience * config.pauseToleranceUs',
    replace: '0',
  },
  {
    id: 'late-seed-ignored',
    bug: 'the answer of a seed counts only within three direct timeouts (member.J7)',
    script: 'slow-seed',
    file: SYNC,
    find: '?? this.#revive(reply.seq)',
    replace: '',
  },
  {
    id: 'double-page-ends-sync',
    bug: 'a page that comes twice ends the sync (member.J7)',
    script: 'page-twice',
    file: SYNC,
    find: 'reply.next <= pull.after) return this.#waitLonger(pull)',
    replace: "reply.next <= pull.after) return this.#end(pull, 'done')",
  },
  {
    id: 'refutations-strain',
    bug: 'refutations count as overload although no timer is late (member.G3)',
    script: 'blip-is-no-strain',
    file: 'src/membership/health/strain.ts',
    find: 'this.#ctx.nowUs < this.#untilUs',
    replace: 'true',
  },
];
