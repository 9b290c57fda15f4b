import { setTimeout as sleep } from 'node:timers/promises';
import { monoMs } from '../../../cli/common/output.ts';
import { placesOn } from '../../adapters/places.ts';
import { type ElectionSystem, LEASE_MS, type Place } from '../../adapters/system.ts';
import { Network } from '../../support/network.ts';
import { cpuMs } from '../../support/process-figures.ts';
import { Program, inTurn, waitFor } from '../../support/processes.ts';
import { mean, sum } from '../../support/statistics.ts';
import { Candidate } from './candidate.ts';

const CANDIDATES = 3;
/** Longer than a restarted voter waits before it grants a lease. */
const SETTLE_MS = 1.25 * LEASE_MS;
const TIMEOUT_MS = 60_000;
/** How long a cut lasts after the next leader has begun. */
export const WATCH_MS = 2_000;
/** Long enough for a handover. */
const QUIET_MS = 150;
/** Long enough for a companion to start Node.js and release the lease. */
const DRAIN_MS = 400;

/** `apart`: servers and candidates have hosts of their own. `shared`: three hosts have both. */
export type Layout = 'apart' | 'shared';
/** A `cut` spares the store's own leader, and a `store-cut` takes it too. */
export type Fault = 'kill' | 'cut' | 'store-cut' | 'term' | 'pause';

export interface Outcome {
  /** Infinity: nobody took over before the suite gave up. */
  readonly failoverMs: number;
  /** After a cut: for how long both led, up to `WATCH_MS`. */
  readonly overlapMs?: number;
  /** After a pause: from SIGCONT until only one leads. */
  readonly resolvedMs?: number;
}

/** For how long the former leader goes on after the next one has begun. */
async function overlapOf(former: Candidate, nextMs: number): Promise<number> {
  await waitFor(() => !former.leads, WATCH_MS);
  return former.leads ? WATCH_MS : Math.max(0, former.stoppedMs - nextMs);
}

/** One system's cluster, whose three candidates want the same lease. */
export class Contest {
  readonly system: ElectionSystem;
  readonly layout: Layout;
  readonly #network: Network;
  readonly #places: readonly Place[];
  readonly #servers: Program[] = [];
  readonly #candidates: Candidate[] = [];

  constructor(system: ElectionSystem, layout: Layout) {
    this.system = system;
    this.layout = layout;
    this.#network = new Network(CANDIDATES + (layout === 'apart' ? system.serverCount : 0));
    this.#places = placesOn(this.#network, system.serverCount);
  }

  async start(): Promise<void> {
    const { system } = this;
    if (!(system.isEmbedded && this.layout === 'shared'))
      for (const place of this.#places.slice(0, system.serverCount))
        this.#servers.push(new Program(system.server!(place), place.host));
    for (const place of this.#places.slice(-CANDIDATES))
      this.#candidates.push(await this.#startCandidate(place));
    await this.#settle();
  }

  /** @param delayMs Sets the fault's phase in the system's period of renewal. */
  async measure(fault: Fault, delayMs: number): Promise<Outcome> {
    const isCut = fault === 'cut' || fault === 'store-cut';
    let leader: Candidate;
    do {
      leader = await (isCut ? this.#placeLeader(fault === 'store-cut') : this.#settle());
      await sleep(delayMs);
    } while (!leader.leads);
    if (isCut) return this.#cut(leader);
    if (fault === 'pause') return this.#pause(leader);
    const atMs = await inTurn(async () => {
      const nowMs = monoMs();
      if (fault === 'term') leader.program.kill('SIGTERM');
      else if (this.system.hasCompanion === true) leader.program.kill('SIGKILL');
      else leader.program.killWithChildren('SIGKILL');
      await sleep(fault === 'kill' && this.system.hasCompanion === true ? DRAIN_MS : QUIET_MS);
      return nowMs;
    });
    const nextMs = await this.#successorOf(leader, atMs);
    await leader.program.ended;
    return { failoverMs: nextMs - atMs };
  }

  /** The mean share of a core, in percent, that a process takes while nothing happens. */
  async idle(
    warmUpMs: number,
    forMs: number,
  ): Promise<{ server: number | null; candidate: number }> {
    await this.#settle();
    await sleep(warmUpMs);
    const programs = [...this.#servers, ...this.#candidates.map(({ program }) => program)];
    // A candidate that has lost its session has ended, and its time cannot be read any more.
    const usedMs = (it: Program): number =>
      it.isRunning ? sum([it.pid, ...it.children].map(cpuMs)) : NaN;
    const [fromMs, before] = [monoMs(), programs.map(usedMs)];
    await sleep(forMs);
    const shares = programs.map((it, i) => (100 * (usedMs(it) - before[i]!)) / (monoMs() - fromMs));
    const meanOf = (some: readonly number[]): number => mean(some.filter(Number.isFinite));
    const candidate = meanOf(shares.slice(this.#servers.length));
    if (this.#servers.length > 0)
      return { server: meanOf(shares.slice(0, -CANDIDATES)), candidate };
    return { server: this.system.isEmbedded === true ? candidate : null, candidate };
  }

  /** Counts the leaderships that end without any fault, while the application makes garbage. */
  async losses(forMs: number): Promise<number> {
    const { garbageSignal } = this.system;
    const before = new Map<Candidate, number>();
    let isFirst = true;
    for (const endMs = monoMs() + forMs; monoMs() < endMs; await sleep(200)) {
      await this.#restartEnded(null);
      for (const candidate of this.#candidates.filter((it) => !before.has(it))) {
        before.set(candidate, isFirst ? candidate.losses : 0);
        if (garbageSignal !== undefined) candidate.program.kill(garbageSignal);
      }
      isFirst = false;
    }
    return sum([...before].map(([candidate, losses]) => candidate.losses - losses));
  }

  stop(): void {
    for (const program of [...this.#servers, ...this.#candidates.map((it) => it.program)])
      program.killWithChildren('SIGKILL');
  }

  /** Hands the lease on until its holder is with the store's leader, or apart from it. */
  async #placeLeader(isWithStore: boolean): Promise<Candidate> {
    const { storeLeader } = this.system;
    if (storeLeader === undefined || this.layout === 'apart') return this.#settle();
    for (const endMs = monoMs() + TIMEOUT_MS; monoMs() < endMs;) {
      const leader = await this.#settle();
      const hosts = await inTurn(async () => {
        const answers = this.#places.map(({ host }) => new Program(storeLeader.ask(host), host));
        await Promise.all(answers.map(({ ended }) => ended));
        return this.#places.filter((_, i) => storeLeader.yes.test(answers[i]!.tail));
      });
      if (hosts.length !== 1) continue;
      if ((hosts[0] === leader.place) === isWithStore) return leader;
      leader.program.kill('SIGTERM');
      await leader.program.ended;
    }
    throw this.#failure(`the leader is ${isWithStore ? 'with' : 'apart from'} that of the store`);
  }

  async #cut(leader: Candidate): Promise<Outcome> {
    const atMs = await inTurn(() => this.#network.cut(leader.place.host).then(monoMs));
    const nextMs = await this.#successorOf(leader, atMs);
    const overlapMs = nextMs === Infinity ? 0 : await overlapOf(leader, nextMs);
    // A new process is back sooner than connections whose retransmissions have backed off.
    leader.program.killWithChildren('SIGKILL');
    await leader.program.ended;
    await inTurn(() => this.#network.heal(leader.place.host));
    // A server that was cut off may force an election of the store when it is back.
    if (this.layout === 'shared') await sleep(LEASE_MS);
    return { failoverMs: nextMs - atMs, overlapMs };
  }

  async #pause(leader: Candidate): Promise<Outcome> {
    const atMs = monoMs();
    leader.program.killWithChildren('SIGSTOP');
    const nextMs = await this.#successorOf(leader, atMs);
    const resumedMs = await inTurn(async () => {
      const nowMs = monoMs();
      leader.program.killWithChildren('SIGCONT');
      await sleep(QUIET_MS);
      return nowMs;
    });
    if (nextMs === Infinity) return { failoverMs: Infinity };
    await this.#until('one of two leaders stops', () => this.#leaders.length < 2);
    const stops = this.#candidates.map(({ stoppedMs }) => stoppedMs);
    const firstStopMs = Math.min(...stops.filter((stoppedMs) => stoppedMs > resumedMs));
    return { failoverMs: nextMs - atMs, resolvedMs: firstStopMs - resumedMs };
  }

  get #leaders(): readonly Candidate[] {
    return this.#candidates.filter(({ leads }) => leads);
  }

  /** @returns When another candidate began to lead, or Infinity after `givesUpAfterMs`. */
  async #successorOf(leader: Candidate, sinceMs: number): Promise<number> {
    const starts = (): number[] =>
      this.#candidates.filter((it) => it !== leader && it.ledMs > sinceMs).map((it) => it.ledMs);
    while (starts().length === 0) {
      if (monoMs() > sinceMs + (this.system.givesUpAfterMs ?? Infinity)) return Infinity;
      if (monoMs() > sinceMs + TIMEOUT_MS) throw this.#failure('another candidate leads');
      await this.#restartEnded(leader);
      await sleep(20);
    }
    return Math.min(...starts());
  }

  /** Waits until all candidates run, and the same one has led alone for a while. */
  async #settle(): Promise<Candidate> {
    const endMs = monoMs() + TIMEOUT_MS;
    while (monoMs() < endMs) {
      await this.#restartEnded(null);
      const [leader] = this.#leaders;
      const isDisturbed = (): boolean =>
        this.#leaders.length !== 1 ||
        this.#leaders[0] !== leader ||
        this.#candidates.some(({ program }) => !program.isRunning);
      if (!(await waitFor(isDisturbed, SETTLE_MS))) return leader!;
      await sleep(100);
    }
    throw this.#failure('one candidate leads');
  }

  /** As a supervisor does. Some candidates end when they lose their session. */
  async #restartEnded(except: Candidate | null): Promise<void> {
    for (const [i, candidate] of this.#candidates.entries())
      if (!candidate.program.isRunning && candidate !== except)
        this.#candidates[i] = await this.#startCandidate(candidate.place);
  }

  #startCandidate(place: Place): Promise<Candidate> {
    return inTurn(async () => {
      const candidate = new Candidate(this.system, place);
      await candidate.started();
      await sleep(QUIET_MS); // it is still busy joining
      return candidate;
    });
  }

  async #until(what: string, isMet: () => boolean): Promise<void> {
    if (!(await waitFor(isMet, TIMEOUT_MS))) throw this.#failure(what);
  }

  #failure(what: string): Error {
    const programs = [...this.#servers, ...this.#candidates.map(({ program }) => program)];
    const tails = programs.map(({ tail }) => tail).join('\n--\n');
    return new Error(`${this.system.title}: waited in vain until ${what}\n${tails}`);
  }
}
