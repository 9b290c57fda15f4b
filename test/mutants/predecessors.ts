import type { Mutant } from '../../sim/harness/mutant.ts';

const PREDECESSOR = 'src/node/predecessor.ts';

/** Bugs in how a restarted process reports the last one. */
export const PREDECESSOR_BUGS: readonly Mutant[] = [
  {
    id: 'reports-running-process',
    bug: 'a process reports the last one although it still exists (session.S12)',
    script: 'predecessor-runs',
    file: PREDECESSOR,
    find: 'if (goneForMs === null) return after(pauseMs, look);',
    replace: '',
  },
  {
    id: 'reports-across-kernels',
    bug: 'a process believes a kernel that never ran the last one (session.S12)',
    script: 'directory-on-other-kernel',
    file: PREDECESSOR,
    find: 'last.kernel !== own.kernel',
    replace: 'false',
  },
  {
    id: 'clone-reports-original',
    bug: 'a cloned machine reports the process that runs on the original (session.S12)',
    script: 'cloned-machine',
    file: PREDECESSOR,
    find: 'last.address !== own.address',
    replace: 'false',
  },
  {
    id: 'report-from-anywhere',
    bug: 'a voter takes a report from another address than that of the session (session.S12)',
    script: 'cloned-machine-behind-nat',
    file: 'src/election/voter/voter.ts',
    find: '&& !mayBeClone',
    replace: '',
  },
  {
    id: 'report-after-own-drain',
    bug: 'a process ignores the longer drain of the last one (session.S12)',
    script: 'longer-drain-counts',
    file: PREDECESSOR,
    find: 'Math.max(last.drainMs, own.drainMs)',
    replace: 'own.drainMs',
  },
  {
    id: 'reports-once',
    bug: 'a lost report is not repeated (session.S12)',
    script: 'report-lost',
    file: PREDECESSOR,
    find: 'after(pauseMs, report);',
    replace: '',
  },
];
