import type { LiveData, Present } from '../page/live-data.ts';
import { ms } from '../../common/clocks.ts';
import type { Member } from '../../common/member.ts';
import type { Events } from '../../node/events/events.ts';
import { onEachEvent } from '../../node/events/text.ts';
import type { ElectedEvent, LeaderEvent, QuorumEvent } from '../../node/events/types.ts';
import { lineOf } from '../line.ts';
import type { Viewed } from '../commands/control.ts';
import { FollowedElections, LOOK_EVERY_MS } from './followed-elections.ts';
import { History } from './history.ts';

/** A timeline is written out at most this often, however many clients ask. */
const FRESH_MS = 200;
const FAILOVER_LEASES = 2;

/**
 * The leaders and members as one agent saw them, also for items and locks, which have no history.
 * The page adds events, reasons and earlier times from `GET /history`.
 */
export class AgentHistory {
  readonly #on: Viewed;
  readonly #history: History;
  readonly #followed: FollowedElections;
  readonly #leaseMs: number;
  /** Since when each member has been suspected or failed. */
  readonly #silentSinceMs = new Map<string, number>();
  #lacksQuorum = false;
  #written = { version: '', atMs: -Infinity, json: '' };

  constructor(on: Viewed) {
    const { node, backend } = on;
    this.#leaseMs = ms(backend.settings.election.leaseUs);
    const history = new History(Date.now(), this.#leaseMs);
    this.#on = on;
    this.#history = history;
    this.#followed = new FollowedElections(node);
    this.#recordPresent();
    if (backend.settings.role === 'observer') this.#lookFromNowOn();
    // These come first, because they amend the tenure that the next listener follows with another.
    node.on('elected', (event) => this.#onElected(event));
    node.on('leader', (event) => this.#onLeader(event));
    node.on('member', ({ member }) => this.#onMember(member));
    node.on('quorum', (event) => this.#onQuorum(event));
    node.on('forgotten', ({ member: { name } }) => {
      this.#silentSinceMs.delete(name);
      history.see([Date.now(), node.name, name, null]);
      history.setFault(`member ${name}`, Date.now(), null);
    });
    const { name, instance } = node;
    const listen: Events['on'] = (event, listener) => backend.events.on(event, listener, true);
    onEachEvent({ name, instance, on: listen }, (event, facts) =>
      history.add(lineOf(name, event, facts)),
    );
  }

  /** A `LiveData` as JSON. @param known The version that the page has. */
  json(known: string | null): string {
    const { node, elections } = this.#on;
    void this.#followed.look();
    const nowMs = Date.now();
    const version = `${node.instance} ${this.#history.version}`;
    const present = this.#present();
    if (known === version)
      return JSON.stringify({ version, nowMs, present, timeline: null } satisfies LiveData);
    if (performance.now() - this.#written.atMs > FRESH_MS) {
      const recorded = this.#history.timeline(nowMs, this.#on.backend.voterNames(), elections);
      const timeline = { ...recorded, seenBy: node.name };
      const json = JSON.stringify({ version, nowMs, present, timeline } satisfies LiveData);
      this.#written = { version, atMs: performance.now(), json };
    }
    return this.#written.json;
  }

  /** The item behind a hashed election that the node follows only for the page. */
  followedItemOf(election: string): string | undefined {
    return this.#followed.items.get(election);
  }

  #present(): Present {
    const { members } = this.#on.node;
    const voters = this.#on.backend.voterNames();
    const namesOf = (state: Member['state']): string[] =>
      members.filter((member) => member.state === state).map(({ name }) => name);
    return {
      votes: this.#on.node.health().votes,
      lacksQuorum: this.#lacksQuorum,
      suspected: namesOf('suspect'),
      failed: [...namesOf('failed'), ...namesOf('left').filter((name) => voters.includes(name))],
    };
  }

  /** An observer has no elections of its own, and is there to be asked after an incident. */
  #lookFromNowOn(): void {
    const timer = setInterval(() => void this.#followed.look(), LOOK_EVERY_MS).unref();
    this.#on.node.on('closed', () => clearInterval(timer));
    void this.#followed.look();
  }

  /** The node has joined before its port opens. */
  #recordPresent(): void {
    const { node, backend, elections } = this.#on;
    const history = this.#history;
    for (const member of node.members) {
      history.see([Date.now(), node.name, member.name, member.state]);
      this.#onMember(member);
    }
    for (const election of new Set(['leader', ...elections])) {
      const { name: leader, term, reason } = backend.knownLeader(election);
      const event = { election, leader, previous: null, term, reason };
      this.#onLeader(event);
      history.add(lineOf(node.name, 'leader', event));
      if (node.isHeld(election)) history.add(lineOf(node.name, 'elected', { election, term }));
    }
  }

  #onLeader({ election, leader, previous, term }: LeaderEvent): void {
    const self = this.#on.node.name;
    const toMs = Date.now();
    if (previous !== null && previous !== self) {
      // A longer silence was on the way to this node only, or the voters would have acted sooner.
      const silentMs = this.#silentSinceMs.get(previous) ?? toMs;
      const endMs = toMs - silentMs < FAILOVER_LEASES * this.#leaseMs ? silentMs : toMs;
      this.#history.end(previous, election, { toMs: endMs, troubleMs: endMs });
    }
    if (leader === null || leader === self) return;
    this.#history.begin({
      election,
      node: leader,
      term,
      fromMs: toMs,
      toMs: null,
      isSecondHand: true,
      ...(previous === null &&
        this.#history.lastTenure(election) === undefined && { mayBeOlder: true }),
    });
  }

  /** A new leader learns from the voters for how long nobody has led. */
  #onElected({ election, takeover: { former, leaderlessMs } }: ElectedEvent): void {
    const last = this.#history.lastTenure(election);
    if (last?.isSecondHand !== true || last.node !== former || leaderlessMs === null) return;
    const toMs = Math.max(last.fromMs, Date.now() - leaderlessMs);
    this.#history.end(last.node, election, { toMs });
    Object.assign(last, { toMs, troubleMs: toMs });
  }

  #onMember({ name, state }: Member): void {
    const atMs = Date.now();
    if (state === 'alive' || state === 'left') this.#silentSinceMs.delete(name);
    else this.#silentSinceMs.getOrInsert(name, atMs);
    const text = { alive: null, suspect: null, failed: 'does not answer', left: 'has left' }[state];
    this.#history.setFault(
      `member ${name}`,
      this.#silentSinceMs.get(name) ?? atMs,
      text === null ? null : { kind: 'down', nodes: [name], text: `${name} ${text}` },
    );
  }

  #onQuorum({ held }: QuorumEvent): void {
    const { name } = this.#on.node;
    this.#lacksQuorum = !held;
    const fault = { kind: 'cut', nodes: [name], text: `${name} reaches no quorum` } as const;
    this.#history.setFault('quorum', Date.now(), held ? null : fault);
  }
}
