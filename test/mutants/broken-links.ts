import type { Mutant } from '../../sim/harness/mutant.ts';

const BELIEFS = 'src/election/candidate/beliefs.ts';
const CANDIDACIES = 'src/election/candidate/candidacies.ts';
const SESSIONS = 'src/election/session/sessions.ts';

export const BROKEN_LINK_BUGS: readonly Mutant[] = [
  {
    id: 'leader-needs-majority',
    bug: 'a standby names a leader only if a majority of the voters has told it (candidate.C9)',
    script: 'one-shared-voter',
    file: BELIEFS,
    find: 'if (outOfReach.size > 0) {',
    replace: 'if (false) {',
  },
  {
    id: 'standby-needs-majority',
    bug: 'a leader knows a standby only if a majority of the voters has told it (candidate.C9)',
    script: 'one-shared-voter',
    file: CANDIDACIES,
    find: "candidacy.intent.successor === '' ? outOfReach : NO_VOTERS",
    replace: 'NO_VOTERS',
  },
  {
    id: 'unheard-confirms-successor',
    bug: 'a voter out of reach counts for a named successor (candidate.C9)',
    script: 'named-successor-needs-majority',
    file: CANDIDACIES,
    find: "candidacy.intent.successor === '' ? outOfReach : NO_VOTERS",
    replace: 'outOfReach',
  },
  {
    id: 'dead-voter-agrees',
    bug: 'a voter that has failed counts as possibly agreeing (candidate.C9)',
    script: 'dead-voter-does-not-agree',
    file: SESSIONS,
    find: 'const isOutOfReach = member !== undefined && isRunning(member);',
    replace: 'const isOutOfReach = member !== undefined;',
  },
  {
    id: 'reach-changes-in-silence',
    bug: 'the application is not told when a voter out of reach fails (candidate.C9)',
    script: 'unheard-voter-dies',
    file: SESSIONS,
    find: 'candidacies().judgeAgain();',
    replace: '',
  },
  {
    id: 'minority-lowers-term',
    bug: 'a single late voter takes an observer back to an earlier term (candidate.C10)',
    script: 'late-voter-lowers-no-term',
    file: BELIEFS,
    find: ' && latest.leaderTerm >= term',
    replace: '',
  },
];
