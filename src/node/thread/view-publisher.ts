import { ms } from '../../common/clocks.ts';
import { Rank } from '../../common/ranks.ts';
import type { ClockReport } from '../../election/session/voter-clock.ts';
import type { SelfState } from '../../membership/host.ts';
import { whyNobodyIsElected } from '../driver/election-text.ts';
import type { LocalNode } from '../local-node.ts';
import type { ClusterView, NameView } from './messages.ts';
import type { Outbox } from './outbox.ts';
import type { SharedMemory } from './shared-memory.ts';

/** A busy node takes thousands of steps a second, so it rests this long between two health checks. */
const HEALTH_PAUSE_US = 10_000;
/**
 * Each answer of a voter moves its clock by the network's jitter. The mirror may lag by this much.
 */
const CLOCK_LAG_MS = 5;
/**
 * For `CLOCK_PAUSE_US` after each message, a move of up to `JITTER_MS` either way counts as jitter.
 */
const CLOCK_PAUSE_US = 2_000_000;
const JITTER_MS = 100;
/** Whether a standby is far changes without news from the voters, so it is looked at this often. */
const FAR_CHECK_US = 1_000_000;

/** Pushes each change of what the application's thread reads, so that it never asks the node. */
export class ViewPublisher {
  readonly #node: LocalNode;
  readonly #outbox: Outbox;
  readonly #memory: SharedMemory;
  /** The members and the elections that may have changed since the last message. */
  readonly #changedMembers = new Set<string>();
  readonly #changedNames = new Set<string>();
  /** The views that were last sent to the mirror. */
  readonly #names = new Map<string, NameView>();
  #cluster: ClusterView | null = null;
  #clusterUs = 0;
  #state: SelfState | null = null;
  /** The elections whose standby bids last. Only for those does it matter whether it is far. */
  readonly #rankedLast = new Set<string>();
  #farCheckUs = 0;
  /** Null until the application first asks for it. */
  #health: { readonly text: string; readonly isReady: boolean; readonly atUs: number } | null =
    null;
  #isHealthDue = false;
  /** How many commands of `SETS_HEALTH` the node has obeyed. */
  #healthOrders = 0;

  constructor(node: LocalNode, outbox: Outbox, memory: SharedMemory) {
    this.#node = node;
    this.#outbox = outbox;
    this.#memory = memory;
    this.#changedMembers.add(node.name);
    node.driver.onMemberChange = (name) => this.#changedMembers.add(name);
    node.driver.onNameChange = (name) => this.#changedNames.add(name);
    node.driver.afterRun(() => this.#writeHealthSoon());
  }

  /**
   * Marks a name as changed. The election itself reports a won or released name only when it next
   * evaluates that name.
   */
  touch(name: string): void {
    this.#changedNames.add(name);
  }

  /** Call this after each step, and before each message on which the application may act. */
  post(isLast = false): void {
    if (!this.#node.driver.isOpen || (this.#outbox.isFull && !isLast)) return;
    this.#postMembers();
    this.#postCluster();
    this.#postNames();
  }

  /** Call this before each event, because its listener may ask for the health. */
  beforeEvent(isOfOneElection: boolean): void {
    this.post();
    if (this.#health !== null && !(isOfOneElection && this.#health.isReady)) this.writeHealth();
  }

  #postMembers(): void {
    const { members, selfState } = this.#node.driver.membership;
    if (this.#changedMembers.size === 0 && selfState === this.#state) return;
    const changes = [...this.#changedMembers].map((name) => members.get(name) ?? name);
    this.#changedMembers.clear();
    this.#state = selfState;
    this.#outbox.post(['members', changes, selfState]);
  }

  #postCluster(): void {
    const node = this.#node;
    const { election } = node.driver;
    const { quorum, clockReports: clocks } = election;
    const nowUs = node.runtime.elapsedUs();
    const now = quorum.isSound(nowUs) ? null : node.runtime.now();
    const view: ClusterView = {
      voters: node.voterNames(),
      hasQuorum: quorum.isHeld,
      silentVoters: now === null ? [] : node.silentVoters(),
      obstacle: now && quorum.obstacle(now),
      isUnelectable: now !== null && whyNobodyIsElected(election, now) !== null,
      longestLeaseMs: node.longestLeaseMs(),
      cordonReason: node.cordonReason(),
      clocks,
    };
    const jitterMs = nowUs < this.#clusterUs + CLOCK_PAUSE_US ? JITTER_MS : 0;
    if (this.#cluster !== null && isSameCluster(this.#cluster, view, jitterMs)) return;
    this.#clusterUs = nowUs;
    this.#cluster = view;
    this.#outbox.post(['cluster', view]);
  }

  #postNames(): void {
    const node = this.#node;
    if (this.#rankedLast.size > 0 && node.runtime.elapsedUs() >= this.#farCheckUs) {
      this.#farCheckUs = node.runtime.elapsedUs() + FAR_CHECK_US;
      for (const name of this.#rankedLast) this.#changedNames.add(name);
    }
    if (this.#changedNames.size === 0) return;
    for (const name of this.#changedNames) {
      const known = this.#names.get(name) ?? null;
      const view = this.#viewOf(name, known);
      if (view === known) continue;
      if (view === null) this.#names.delete(name);
      else this.#names.set(name, view);
      if (view?.standby?.priority === Rank.last) this.#rankedLast.add(name);
      else this.#rankedLast.delete(name);
      this.#outbox.post(['name', name, view]);
    }
    this.#changedNames.clear();
  }

  /** @returns `known` itself if nothing has changed. */
  #viewOf(name: string, known: NameView | null): NameView | null {
    const node = this.#node;
    const { election } = node.driver;
    const candidacy = election.candidacyOf(name);
    if (candidacy === null) return null;
    const { leader, term, reason } = election.leaderOf(name);
    const isCurrent = !candidacy.isIdle;
    const standby = candidacy.leads ? node.standby(name) : null;
    if (known?.leader !== leader || known.term !== term || known.reason !== reason)
      return { leader, term, reason, since: node.runtime.now().wallMs, isCurrent, standby };
    const isSame =
      known.isCurrent === isCurrent &&
      known.standby?.name === standby?.name &&
      known.standby?.priority === standby?.priority &&
      known.standby?.isFar === standby?.isFar;
    return isSame ? known : { leader, term, reason, since: known.since, isCurrent, standby };
  }

  // ── health ──

  /** From the first call on, the health in shared memory is kept up to date. */
  writeHealth(): void {
    const health = this.#node.health();
    const text = JSON.stringify([this.#healthOrders, health]);
    if (text !== this.#health?.text) this.#memory.writeHealth(text);
    this.#health = { text, isReady: health.ready, atUs: this.#node.runtime.elapsedUs() };
  }

  onHealthOrder(): void {
    this.#healthOrders += 1;
    this.#writeHealthSoon();
  }

  #writeHealthSoon(): void {
    if (this.#health === null || this.#isHealthDue) return;
    const waitUs = this.#health.atUs + HEALTH_PAUSE_US - this.#node.runtime.elapsedUs();
    if (waitUs <= 0) return this.writeHealth();
    this.#isHealthDue = true;
    this.#node.setTimer(ms(waitUs), () => (this.#isHealthDue = false));
  }
}

function isSameCluster(known: ClusterView, view: ClusterView, jitterMs: number): boolean {
  if (
    known.voters !== view.voters ||
    known.hasQuorum !== view.hasQuorum ||
    known.silentVoters.length !== view.silentVoters.length ||
    known.silentVoters.some((voter, i) => voter !== view.silentVoters[i]) ||
    known.obstacle !== view.obstacle ||
    known.isUnelectable !== view.isUnelectable ||
    known.longestLeaseMs !== view.longestLeaseMs ||
    known.cordonReason !== view.cordonReason ||
    known.clocks.size !== view.clocks.size
  )
    return false;
  for (const [voter, report] of view.clocks)
    if (!standsFor(known.clocks.get(voter), report, jitterMs)) return false;
  return true;
}

/**
 * Whether the report that the mirror has can stand in for the newest one. It must not go on showing
 * a later time than the newest, or drift would add up.
 */
function standsFor(known: ClockReport | undefined, report: ClockReport, jitterMs: number): boolean {
  if (known === undefined) return false;
  const lagMs = (report.aheadMs ?? 0) - (known.aheadMs ?? 0);
  return (
    lagMs >= -jitterMs &&
    lagMs <= CLOCK_LAG_MS + jitterMs &&
    known.steppedUs === report.steppedUs &&
    Math.abs(report.ownAheadMs - known.ownAheadMs) < 1_000 &&
    ms(report.sleptUs - known.sleptUs) < 1_000
  );
}
