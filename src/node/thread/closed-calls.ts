import { BellwetherError } from '../../common/errors.ts';
import type { Member } from '../../common/member.ts';
import { type BlockingCalls, type Inspection, type NodeRequests, REQUESTS } from '../backend.ts';

const closed = (): BellwetherError => new BellwetherError('ERR_CLOSED', 'the node is closed');
const nothing = (): void => {};

function notLeader(election: string, term: number): Promise<never> {
  const message = `the lease of '${election}' in term ${term} has ended`;
  return Promise.reject(new BellwetherError('ERR_NOT_LEADER', message, { election, term }));
}

/** The inspection of a node that has never opened, or whose thread has died. */
const UNKNOWN: Inspection = {
  voters: { voters: [], term: 0, version: 0, settled: true, needed: 0, total: 0, waitsFor: null },
  health: { live: false, ready: false, reasons: ['the node is closed'], votes: null },
  metrics: {},
};

/**
 * Answers as a closed node does, when the thread that has the protocols is gone.
 *
 * @param last What the node said of itself when it stopped.
 */
export function closedCalls(self: Member, last = UNKNOWN): BlockingCalls & NodeRequests {
  const refusals = Object.keys(REQUESTS).map((method) => [method, () => Promise.reject(closed())]);
  return {
    voters: () => last.voters,
    health: () => last.health,
    metrics: () => last.metrics,
    explain: () => ['This node is closed.'],
    setTags: () => self,
    setPayload: () => self,
    forceVoters: () => {
      throw closed();
    },
    leaderInPartition: () => null,
    endBlock: nothing,
    releaseAtExit: nothing,
    ...(Object.fromEntries(refusals) as NodeRequests),
    save: notLeader,
    saved: notLeader,
    confirm: async () => {},
    prepareHandover: async () => false,
    undecided: async () => [],
    confirmHolder: async () => null,
    campaignInPartition: async () => {},
    setShare: async () => {},
    reclaim: async () => false,
    abandonedJobs: async () => [],
    askIncarnation: async () => null,
    roundTripsMs: async (members) => members.map(() => null),
    inspect: async () => last,
    untilSent: async () => {},
    leave: async () => {},
  };
}
