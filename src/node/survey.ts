import { ms } from '../common/clocks.ts';
import type { NoLeaderReason } from '../election/host.ts';
import { type SavedRecord } from '../election/messages.ts';
import { VOTERS } from '../election/reconfiguration/configuration.ts';
import type { NodeDriver } from './driver.ts';
import { whyNobodyIsElected } from './status.ts';
import { untilStep } from './until-step.ts';
import { type VoterStatus, voterStates } from './voter-states.ts';

/** What the voters say about one election. */
export interface Surveyed {
  leader: string | null;
  term: number;
  candidates: number;
  record: SavedRecord | null;
}

export interface Survey {
  readonly voters: readonly VoterStatus[];
  /** The names that some node leads or wants to lead. */
  readonly elections: ReadonlyMap<string, Readonly<Surveyed>>;
  /** Why those without a leader have none. */
  readonly reason: NoLeaderReason;
  /** A majority has listed all its names. Each leader holds a grant of one of these voters. */
  readonly isComplete: boolean;
  /** The voters that answer cannot record another term. */
  readonly isBlocked: boolean;
}

/** Asks the voters for all elections of the cluster. It opens no session and changes nothing. */
export class Surveyor {
  readonly #driver: NodeDriver;
  readonly #startedUs: number;
  #running: Promise<Survey> | null = null;

  constructor(driver: NodeDriver) {
    this.#driver = driver;
    this.#startedUs = driver.runtime.elapsedUs();
  }

  /**
   * Callers share the survey that is under way, so many of them cost the voters no more than one.
   *
   * @param prefix Only saved values that begin with these bytes are fetched.
   */
  survey(_prefix: Uint8Array): Promise<Survey> {
    return (this.#running ??= this.#run().finally(() => (this.#running = null)));
  }

  async #run(): Promise<Survey> {
    await this.#untilVotersAreHeard();
    const driver = this.#driver;
    const { election, runtime } = driver;
    const elections = new Map<string, Surveyed>();
    this.#addOwn(elections);
    const reason = election.quorum.obstacle(runtime.now()) ?? 'electing';
    const hasNoVoters = election.configuration.voters.length === 0;
    return {
      voters: voterStates(driver),
      elections,
      reason: hasNoVoters ? 'unknown' : reason,
      isComplete: false,
      isBlocked: whyNobodyIsElected(election, runtime.now()) !== null,
    };
  }

  /** A node that has just joined would otherwise report voters as silent that it has not asked. */
  async #untilVotersAreHeard(): Promise<void> {
    const driver = this.#driver;
    const ageMs = ms(driver.runtime.elapsedUs() - this.#startedUs);
    const leftMs = ms(driver.settings.election.leaseUs) - ageMs;
    const areHeard = (): boolean => {
      const voters = voterStates(driver);
      return (
        voters.length > 0 &&
        voters.every(({ state }) => state !== 'silent' && state !== 'never-seen')
      );
    };
    if (leftMs > 0) await untilStep(driver, areHeard, leftMs);
  }

  /** Without a majority's lists, the elections of this node are all that is certain to exist. */
  #addOwn(elections: Map<string, Surveyed>): void {
    const { election } = this.#driver;
    for (const name of election.names) {
      const { leader, term } = election.leaderOf(name);
      const isWanted = election.candidacyOf(name)?.isWanted === true;
      if (name === VOTERS || elections.has(name) || (leader === null && !isWanted)) continue;
      elections.set(name, {
        leader,
        term: leader === null ? 0 : term,
        candidates: 1,
        record: null,
      });
    }
  }
}
