import type { Address } from '../../src/common/address.ts';
import { Domain, keyed } from '../kernel/keyed-random.ts';
import { timingOf } from '../plan/timings.ts';
import type { Machine } from './machine.ts';
import type { Stage } from './stage.ts';

/** For so many leases a cache repeats its answer. With `lan`, that is the 30 s of Kubernetes. */
const CACHED_LEASES = 15;
/** Maximum addresses in a partial answer. */
const PARTIAL_MAX = 2;
/** How long the name server usually takes. */
const LOOK_UP_US = 2_000;

interface Entry {
  readonly untilUs: number;
  readonly listed: readonly Address[];
}

/** The DNS name that replicas have as their seed. `ReplicasPlan.dns` says how it answers. */
export class NameServer {
  readonly #stage: Stage;
  readonly #cached = new Map<Machine, Entry>();
  readonly #onHost = new Map<Machine, Entry>();
  #draws = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** Each host has a cache of its own, which outlives its containers, and the chaos too. */
  answer(asker: Machine): readonly Address[] {
    const { plan, nowUs, marks } = this.#stage;
    const { cacheUs = 0 } = plan.replicas!;
    const listed = this.#listed(asker);
    const kept = this.#onHost.get(asker);
    if (kept !== undefined && nowUs < kept.untilUs) {
      if (listed.some((address) => !kept.listed.includes(address))) marks.hit('dns-hides');
      return kept.listed;
    }
    const draw = keyed(plan.seed, Domain.dnsCache, asker.index, Math.floor(nowUs / 1_000_000));
    // Most entries last for the whole time.
    const untilUs = nowUs + Math.min(cacheUs, draw % (4 * cacheUs + 1));
    this.#onHost.set(asker, { untilUs, listed });
    return listed;
  }

  /** Other programs fill the caches too. The worst moment is just before a newcomer starts. */
  fillCaches(): void {
    const { plan, machines, isCalm } = this.#stage;
    if (!plan.replicas?.cacheUs || isCalm || !machines.some((one) => one.knowsVoters)) return;
    for (const machine of machines) this.answer(machine);
  }

  /** How long the answer to a look-up that begins now is on its way. */
  delayUs(asker: Machine): number {
    const { plan, nowUs, isCalm, marks } = this.#stage;
    const { lookUpUs = 0 } = plan.replicas!;
    const draw = keyed(plan.seed, Domain.lookUp, asker.index, Math.floor(nowUs / 100_000));
    if (isCalm || lookUpUs === 0 || draw % 4 !== 0) return LOOK_UP_US;
    marks.hit('dns-slow');
    return draw % lookUpUs;
  }

  #listed(asker: Machine): readonly Address[] {
    const { plan, machines, network, isCalm, marks } = this.#stage;
    const running = machines.filter(({ hasReplica }) => hasReplica);
    const dns = isCalm ? 'exact' : plan.replicas!.dns;
    if (dns === 'exact' || running.length === 0) return addressesOf(running);
    if (dns === 'reachable')
      return addressesOf(running.filter(({ index }) => !network.isCut(asker.index, index)));
    const listed = dns === 'cached' ? this.#fromCache(asker, running) : this.#some(running);
    // The condition of safety: an answer may lack only newcomers that an older replica precedes.
    const first = Math.min(...running.map(({ process }) => process!.startedUs));
    const needed = running.filter((one) => one.process!.startedUs === first || one.knowsVoters);
    const answer = [...new Set([...listed, ...addressesOf(needed)])].sort();
    if (answer.join() !== addressesOf(running).join()) marks.hit(`dns-${dns}`);
    return answer;
  }

  #fromCache(asker: Machine, running: readonly Machine[]): readonly Address[] {
    const { nowUs, plan } = this.#stage;
    if (nowUs >= (this.#cached.get(asker)?.untilUs ?? 0)) {
      const untilUs = nowUs + CACHED_LEASES * timingOf(plan).election.leaseUs;
      this.#cached.set(asker, { untilUs, listed: addressesOf(running) });
    }
    return this.#cached.get(asker)!.listed;
  }

  #some(running: readonly Machine[]): readonly Address[] {
    const draw = (): number => keyed(this.#stage.plan.seed, Domain.dns, (this.#draws += 1));
    return addressesOf(
      Array.from({ length: PARTIAL_MAX }, () => running[draw() % running.length]!),
    );
  }
}

const addressesOf = (machines: readonly Machine[]): Address[] =>
  machines.map(({ address }) => address).sort();
