import type { Mutant } from '../../sim/harness/mutant.ts';

const CHOICE = 'src/membership/detection/relay-choice.ts';
const DETECTOR = 'src/membership/detection/failure-detector.ts';

export const RELAY_BUGS: readonly Mutant[] = [
  {
    id: 'relays-all-random',
    bug: 'all relays are drawn at random, as in 0.10 (member.D13)',
    script: 'isolated-clients',
    file: CHOICE,
    find: 'drawn.length === able.length || drawn.length < 2',
    replace: 'true',
  },
  {
    id: 'relay-without-stand-in',
    bug: 'only one relay is chosen on evidence (member.D13)',
    script: 'isolated-clients',
    file: CHOICE,
    find: 'likely.slice(0, drawn.length - 1)',
    replace: 'likely.slice(0, 1)',
  },
  {
    id: 'proven-relay-forgotten',
    bug: 'a node does not remember which relay has worked (member.D13)',
    script: 'isolated-groups',
    file: CHOICE,
    find: 'this.#provenRelay = relay;',
    replace: '',
  },
  {
    id: 'ring-watch-not-taken-over',
    bug: 'nobody watches the successor of a silent member (member.D14)',
    script: 'neighbours-lost-together',
    file: DETECTOR,
    find: 'nackedBy.size > silentRelays.size',
    replace: 'false',
  },
  {
    id: 'cut-off-node-walks-ring',
    bug: 'a node walks round the ring although its relays are silent too (member.D14)',
    script: 'cut-off-watcher',
    file: DETECTOR,
    find: 'nackedBy.size > silentRelays.size',
    replace: 'true',
  },
];
