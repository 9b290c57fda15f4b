/**
 * The invariants that an observer with true time checks at every transition.
 * Each text says how one is broken, and `RULES` has what it demands.
 */
export const INVARIANTS = {
  'safety.S1': 'two processes led one election at the same moment',
  'safety.S2': 'two processes led with the same term',
  'safety.S3': 'a leader got no higher term than the leader before',
  'safety.S7': 'a leader began before the lease of the leader before had ended',
  'safety.S8': 'a resource that remembers the highest token had to refuse the present leader',
  'safety.S9': 'an application got no higher token than the application before',
  'safety.S10': 'a node that left was elected',
  'safety.S11': 'an application was not told `elected` and `lost` by turns',
  'safety.S12': 'a leader did not find what was saved last, and was not told',
  'safety.S13': 'another node led within the time that `remainingMs()` had promised',
  'safety.S14': 'a saved value was lost, for none of the reasons that the guarantees name',
  'safety.S15': 'a voter took a state directory for lost or restored that was neither',
  'safety.S16': 'a watcher yielded a value that was not confirmed, or went back to an earlier one',
  'member.M1': 'a node went back to an older update about a member',
  'member.M2': 'a member that had failed or left came back without a newer update',
  'member.M3': "another node raised a member's incarnation",
  'member.M4': 'a running node takes itself for suspect or failed',
  'member.M5': 'a member went back to an earlier state without a newer update',
  'member.M6': 'a node knows a member at an address that it never had',
  'member.M7': 'a datagram is larger than the packet budget',
  'member.M8': 'a member was declared failed before its suspicion was old enough',
  'member.M9': 'a member has two sets of tags in one incarnation',
  'member.M10': 'a node knows a member that never existed',
  'member.M11': 'the changes that a node reported do not add up to the members that it knows',
  'member.M12': 'a running member was declared failed because its host refused datagrams',
  'member.M13':
    'a mass-failure probe failed a member that had answered, or was not pinged for long enough',
  'election.I13':
    'a running process was told too late, after the end of its lease, that it had lost the lead',
  'election.I16': 'two lists of voters have the same number, or could each elect a leader',
  'part.P1': 'a token of `perPartition` was used twice',
  'part.P2': 'two parts met, and the leader with the lower token stayed',
  'part.P3': 'the leader of a part was not told `elected` and `lost` by turns',
  'part.P4': 'a part that had not changed for a while did not have exactly one leader',
  'thread.T1': 'an application read more of its lease than its node had',
  'thread.T2': 'an application read a lease as lost that its node was renewing',
  'thread.T3': 'a node gave up a lease after a block that was shorter than `maxBlockMs`',
  'thread.T4': 'a node led or was a candidate long after its application had begun to hang',
  'thread.T5': 'a block cost the lease of a lock or a run, or that of an item before the limit',
  'notice.N1': "a member got a notice twice, or out of its sender's order",
  'notice.N2': 'a member was reported as reached before its listeners had got the notice',
  'notice.N3': 'the result of a notice did not list each addressed member once',
  'notice.N4': 'nothing went wrong, and still a notice missed a member',
  'notice.N5': 'the result of a notice was wrong about who had heard it',
  'jobs.J1': 'two jobs worked on one item, lock or schedule while the first still had its lease',
  'jobs.J2': 'a due time was begun again, although its guarantee forbids that',
  'jobs.J3': 'a run began before its due time, although most clocks were right',
  'jobs.J4': 'a due time was lost under at-least-once',
  'jobs.J5': 'withLock resolved although another node had the lock meanwhile',
  'jobs.C1': 'a cordoned node kept or began work that another node could do',
  'jobs.C2': 'an election had no steady leader while nodes were cordoned',
  'jobs.C3': 'a cordon told a scheduled run in progress to stop',
  'jobs.C4': 'a job stopped when machines were switched off that `cordon --strict` had let go',
  'jobs.G1': 'a job lost its lease while it drained, because voters were stopped with it',
  'jobs.G2': 'a voter that the quorum did not need waited for a drain',
  'jobs.G3': 'a closing node gave up the lease of a job that was slow to stop',
  'jobs.G4': 'a deploy lost a scheduled run, or repeated one that had not noticed it',
  'jobs.J7': 'a regular run began after its schedule was paused',
  'jobs.J8': 'a call of a control did not end',
  'jobs.J9': 'an item was blamed for crashes that it did not cause',
  'jobs.J11': 'a job ran beside one that was slow to stop, although that node had its quorum',
  'jobs.J10': 'a run or an operator found a checkpoint that had been replaced, and was not told',
  'live.L1': 'a failed member was not detected in time',
  'live.L3': 'a majority whose nodes reach each other had no leader in time',
  'live.L4': 'a minority had a leader',
  'live.L5': 'nothing went wrong, and still a member was suspected or a leader changed',
  'live.L6':
    'a process that stood still for less than the pause tolerance was declared failed, or stayed suspect',
  'live.L7': 'a majority that had a leader elected another one',
  'live.L9': 'a node that was cut off, in one direction or in both, disturbed the others',
  'live.L10': 'a node with other voters was not refused',
  'live.L11': 'a slow, stalled or full disk cost a leader its lease',
  'live.L12': 'a lock or a save still waited long after the last fault',
  'live.L13': 'voters with lost state or other settings did not recover, although all of them ran',
  'live.L14': 'a rolling deploy without faults stalled, was too slow, or began a new cluster',
  'live.L15': 'replicas with `seedsListAll` had no leader in time, although the platform was calm',
  'live.L16':
    'slow voters stalled once, and leaders or the quiet rate of traffic did not come back',
  'live.L17': 'after a clean cut or a mass crash, some member list was not right in time',
  'live.L18': 'after an outage, a job went to a lower priority, or moved for no reason',
  'live.L19': 'in a large cluster, a slow link to one voter delayed the verdict on another member',
  'live.L20': 'a node that changed its tags during a short dropout was declared failed',
  'resource.R1': 'a process sent something after its end',
  'resource.R3': 'a received message made a node throw an error',
  'resource.R4': 'nothing went wrong, and still nodes sent more than their timers explain',
  'resource.R5': 'a step of a node threw an error',
  'resource.R6': 'a node keeps more members than there are names',
} as const;
export type InvariantId = keyof typeof INVARIANTS;

/**
 * Invariants that no single transition can show. They are judged at the end of a run, or by two
 * runs, with the verdicts `liveness` and `nondeterminism`.
 */
export const JUDGED_AFTER = {
  'live.L2':
    'after the faults, some node did not learn in time that every running process is alive',
  'jobs.J6':
    'after the faults, work that a healthy node could do was neither done nor reported, a node did not get the lock, or items were not shared evenly in time',
  'resource.R2': 'two runs of the same plan differed',
} as const;

export interface Violation {
  readonly id: InvariantId;
  /** True time. */
  readonly atUs: number;
  /** What happened, in words, with the nodes and the times. */
  readonly words: string;
}

const IDS = Object.keys(INVARIANTS) as readonly InvariantId[];

/** An invariant's index in the list, by which `count` counts it. */
export function placeOf(id: InvariantId): number {
  return IDS.indexOf(id);
}

/** The first few violations of a run. The first one decides its verdict. */
export class Violations {
  readonly list: Violation[] = [];
  /** The checks that this run was let off, each with its reason. A sweep counts them. */
  readonly excused = new Set<string>();
  readonly #checks = new Float64Array(IDS.length);

  /** How often each invariant was checked. One that was never checked proves nothing. */
  get checks(): Readonly<Record<InvariantId, number>> {
    return Object.fromEntries(IDS.map((id, place) => [id, this.#checks[place]!])) as Record<
      InvariantId,
      number
    >;
  }

  check(id: InvariantId, holds: boolean, atUs: number, words: () => string): void {
    this.#checks[PLACES.get(id)!]! += 1;
    if (!holds) this.broken(id, atUs, words());
  }

  /**
   * Counts a check whose failure the caller reports with `broken`. For checks in every event this
   * is cheaper than `check`, which needs a closure.
   *
   * @returns `holds`.
   */
  count(place: number, holds: boolean): boolean {
    this.#checks[place]! += 1;
    return holds;
  }

  /** Call this where a check would have failed, but for a limit that the manual states. */
  excuse(id: InvariantId, reason: string): void {
    this.excused.add(`${id}: ${reason}`);
  }

  broken(id: InvariantId, atUs: number, words: string): void {
    if (this.list.length < 16) this.list.push({ id, atUs, words });
  }
}

const PLACES = new Map(IDS.map((id, place) => [id, place]));

export const seconds = (us: number): string => `${(us / 1_000_000).toFixed(6)} s`;
