import type { Mutant } from './mutant.ts';

const BALLOT = 'src/election/voter/ballot.ts';
const CANDIDACIES = 'src/election/candidate/candidacies.ts';
const CANDIDACY = 'src/election/candidate/candidacy.ts';
const LINK = 'src/election/session/link.ts';
const OFFERS = 'src/election/session/offers.ts';
const LEASES = 'src/election/candidate/leases.ts';
const SESSION = 'src/election/session/session.ts';
const VOTER = 'src/election/voter/voter.ts';

/**
 * Planted bugs in sessions, candidates and leaders: one for each rule that says what goes wrong
 * without it.
 */
export const ELECTION_BUGS: readonly Mutant[] = [
  // ── sessions ──
  {
    id: 'offer-stands',
    bug: 'a voter keeps its old offer to a node beside the new one (session.S1)',
    schedule: 'offer-replaced',
    file: OFFERS,
    find: 'if (standing !== undefined) this.#remove(standing);',
    replace: 'if (false);',
  },
  {
    id: 'id-twice',
    bug: 'a session can begin again after its end (session.S2)',
    schedule: 'session-over',
    file: OFFERS,
    find: 'this.#remove(offer); return',
    replace: 'return',
  },
  {
    id: 'nonce-twice',
    bug: 'a node accepts several offers for one nonce (session.S3)',
    schedule: 'nonce-once',
    file: SESSION,
    find: 'this.#nonce = drawId(random);',
    replace: '',
  },
  {
    id: 'keepalive-once',
    bug: 'after an unanswered packet, a node waits for R until it sends the next one (session.S4)',
    schedule: 'loss',
    file: SESSION,
    find: 'if (last.isOpen) return last.sentUs + renewUs / 4;',
    replace: '',
  },
  {
    id: 'greets-late',
    bug: 'a node says hello to a restarted voter only when its next packet is due (session.S7)',
    schedule: 'restart-release',
    file: SESSION,
    find: 'this.sendNow();',
    replace: '',
  },
  {
    id: 'session-short',
    bug: 'a voter ends a session before its time (session.S5)',
    schedule: 'leader-cut',
    file: VOTER,
    find: 'session.untilUs = now.elapsedUs + this.#options.config.leaseUs;',
    replace: 'session.untilUs = now.elapsedUs + this.#options.config.leaseUs * 0.8;',
  },
  {
    id: 'believed-from-answer',
    bug: 'a node counts a session from when the answer came, not from when its packet was sent',
    schedule: 'answers-late',
    file: SESSION,
    find: 'sentAt.leaderUs + reliedOnUs',
    replace: 'now.leaderUs + reliedOnUs',
  },
  {
    id: 'believed-from-latest',
    bug: 'a node counts a session from its latest packet, even if that was not answered',
    schedule: 'answers-late',
    file: SESSION,
    find: 'sentAt.leaderUs + reliedOnUs',
    replace: 'link.last.sentUs + now.leaderUs - now.elapsedUs + reliedOnUs',
  },
  {
    id: 'no-drift',
    bug: 'a node does not allow for clocks that run at different rates',
    schedule: 'X20',
    file: 'src/election/settings.ts',
    find: 'Math.floor((durationUs * (PPM - driftPpm)) / (PPM + driftPpm))',
    replace: 'durationUs',
  },

  // ── states ──
  {
    id: 'release-unnumbered',
    bug: 'a voter ignores the number up to which a node has given up its grants (link.K2)',
    schedule: 'release-and-bid',
    file: BALLOT,
    find: 'grant.number <= state.done ||',
    replace: '',
  },
  {
    id: 'given-up-counts',
    bug: 'a node takes a grant that it has given up for a new one (link.K2)',
    schedule: 'given-up',
    file: CANDIDACY,
    find: 'state.grant > vote.done ? state.grant : 0',
    replace: 'state.grant',
  },
  {
    id: 'late-state',
    bug: 'a late datagram brings back an old state (link.K3)',
    schedule: 'X4',
    file: LINK,
    find: 'newer.size === 0 ? states : states.filter(({ name }) => !newer.has(name))',
    replace: 'states',
  },
  {
    id: 'datagram-twice',
    bug: 'a datagram that was read before is read again (link.K3)',
    schedule: 'X4',
    file: LINK,
    find: 'bit >= SPAN || ((this.#before >>> bit) & 1) === 1',
    replace: 'false',
  },

  {
    id: 'window-open',
    bug: 'a voter sends a silent node as many datagrams as others (link.K4)',
    schedule: 'node-dead',
    file: LINK,
    find: 'this.#window = isPrompt ? WINDOW : 1;',
    replace: 'this.#window = WINDOW;',
  },
  {
    id: 'path-unmeasured',
    bug: 'if answers take longer than R/4, the same names are sent again for ever (link.K6)',
    schedule: 'path-slow',
    file: LINK,
    find: 'Math.max(this.#options.renewUs / 4, 2 * this.#roundTripUs)',
    replace: 'this.#options.renewUs / 4',
  },
  {
    id: 'silence-is-loss',
    bug: 'after a silence, all names are sent again, not only the oldest ones (link.K6)',
    schedule: 'voter-busy',
    file: LINK,
    find: 'this.#lost(this.#oldestWithNames);',
    replace: 'for (const flight of this.#flights.values()) this.#lost(flight);',
  },
  {
    id: 'news-at-once',
    bug: 'voters report each step of an election to the nodes that do not win it (link.K8)',
    schedule: 'news-last',
    file: LINK,
    find: 'this.#newsAtUs = now.elapsedUs + this.#options.renewUs / 4;',
    replace: 'this.#newsAtUs = now.elapsedUs;',
  },

  // ── voters ──
  {
    id: 'dead-are-promised',
    bug: 'a voter promises names to nodes that have been silent for long (voter.V2)',
    schedule: 'second-dies',
    file: BALLOT,
    find: 'if (a.isPrompt !== b.isPrompt) return a.isPrompt;',
    replace: '',
  },
  {
    id: 'burst-is-death',
    bug: 'a voter takes a node for dead that needs long to read many states (voter.V2)',
    schedule: 'burst',
    file: LINK,
    find: 'if (!flight.hadNames) return; this.#progressUs = now.elapsedUs;',
    replace: 'if (!flight.hadNames) return;',
  },
  {
    id: 'commit-over-hold',
    bug: 'a voter accepts a commit while another node holds the name (voter.V3)',
    schedule: 'commit-late',
    file: BALLOT,
    find: 'const own = this.#grant; if (term === 0 || own === null || own.to !== bidder || own.number !== grant) return 0;',
    replace:
      'if (term === 0) return 0; if (this.#grant?.to !== bidder) this.#grant = { to: bidder, number: grant, term: 0, next: null, isOutranked: false }; const own = this.#grant;',
  },
  {
    id: 'hold-taken-away',
    bug: 'a voter takes a hold back for a better candidate (voter.V4)',
    schedule: 'better-comes',
    file: BALLOT,
    find: 'grant.isOutranked = isOutranked;',
    replace:
      'grant.isOutranked = isOutranked; if (isOutranked) { this.#bids.delete(grant.to); this.#grant = { to: next, number: next.nextGrant(), term: 0, next: null, isOutranked: false }; next.sendState(this.name, false); }',
  },
  {
    id: 'leader-is-best',
    bug: 'no candidate ever ranks above a leader (voter.V5)',
    schedule: 'better-comes',
    file: BALLOT,
    find: "role: 'bid' };",
    replace: '};',
  },
  {
    id: 'successor-for-ever',
    bug: 'voters never forget the successor that the last leader named (voter.V6)',
    schedule: 'successors-differ',
    file: VOTER,
    find: 'const VACANCY_CHECKS = 8;',
    replace: 'const VACANCY_CHECKS = Infinity;',
  },
  {
    id: 'any-term',
    bug: 'a voter accepts any term, however high (voter.V7)',
    schedule: 'forged-term',
    file: VOTER,
    find: 'if (!this.#admits(term)) return false;',
    replace: '',
  },

  // ── candidates ──
  {
    id: 'bids-alone',
    bug: 'a candidate that reaches no majority keeps its grants (candidate.C1)',
    schedule: 'X65',
    file: CANDIDACIES,
    find: 'this.#mayBid = hasQuorum;',
    replace: 'hasQuorum = true; this.#mayBid = true;',
  },
  {
    id: 'term-kept',
    bug: 'a candidate keeps its term although a later grant comes with a higher one (candidate.C2)',
    schedule: 'grant-late',
    file: CANDIDACY,
    find: 'if (this.#term <= highest)',
    replace: 'if (this.#term === 0)',
  },
  {
    id: 'term-alone',
    bug: 'a candidate ignores the highest terms that the voters have recorded (candidate.C2)',
    schedule: 'leader-cut',
    file: CANDIDACY,
    find: 'Math.max(highest, promise.highest)',
    replace: 'highest',
  },
  {
    id: 'term-endless',
    bug: 'a candidate goes above its own term, again and again (candidate.C2)',
    schedule: 'calm',
    file: CANDIDACY,
    find: 'for (const { promise } of granted) highest',
    replace: 'for (const { last: promise } of granted) highest',
  },
  {
    id: 'former-session-counts',
    bug: 'the grants of a session that was given up still count in the next session (candidate.C3)',
    schedule: 'session-new',
    file: CANDIDACY,
    find: 'this.#votes.delete(voter);',
    replace: '',
  },
  {
    id: 'lease-too-short',
    bug: 'a node is elected when its lease is almost over (candidate.C3)',
    schedule: 'lease-short',
    file: LEASES,
    find: 'now.leaderUs >= this.#supportedUs(candidacy) - config.stopBeforeUs',
    replace: 'false',
  },
  {
    id: 'elected-late',
    bug: 'a node does not read the clock again before it tells the application that it leads (candidate.C3)',
    schedule: 'elected-late',
    file: 'src/node/dispatch.ts',
    find: 'if (!election.isHeld(name, now.leaderUs)) return election.advance(now);',
    replace: '',
  },
  {
    id: 'never-gives-way',
    bug: 'a candidate does not give way to a better one (candidate.C4)',
    schedule: 'X38',
    file: CANDIDACY,
    find: 'if (!this.#leads && grant > 0 && state.outranked) this.release(voter);',
    replace: '',
  },

  // ── leaders ──
  {
    id: 'one-is-enough',
    bug: 'a lease lasts as long as one of its sessions, not as long as a majority of them (leader.L1)',
    schedule: 'leader-cut',
    file: LEASES,
    find: 'return reachedBy(sessions.needed, ends);',
    replace: 'return reachedBy(1, ends);',
  },
  {
    id: 'lease-returns',
    bug: 'a lease that has ended comes back when the voters answer again (leader.L2)',
    schedule: 'lease-over',
    file: LEASES,
    find: 'now.leaderUs >= endUs && !lease.hasLapsed',
    replace: 'false',
  },
  {
    id: 'grants-of-former-session',
    bug: 'a new candidate counts the grants of a session that has ended as given up, and ignores those of the next one (link.K2)',
    schedule: 'bid-while-voter-down',
    file: SESSION,
    find: 'this.#lastGrant = 0;',
    replace: '',
  },
  {
    id: 'released-counts',
    bug: 'a node leads with a grant that it has given up (leader.L5)',
    schedule: 'release-and-bid',
    file: CANDIDACY,
    find: 'vote.grant = 0; vote.promise = null; vote.term = 0;',
    replace: '',
  },
  {
    id: 'room-for-anybody',
    bug: 'a leader makes room for a candidate that only one voter has named (leader.L4)',
    schedule: 'room-early',
    file: CANDIDACIES,
    find: 'agreed(this.#sessions.needed, (state) => state.next || null)',
    replace: 'agreed(1, (state) => state.next || null)',
  },
  {
    id: 'resigns-at-once',
    bug: 'a node releases a name while its job still runs (leader.L5)',
    schedule: 'job-first',
    file: LEASES,
    find: 'this.#checkAt(now.leaderUs + this.#options.config.drainTimeoutUs);',
    replace: 'if (this.#leases.has(name)) this.#finish(lease);',
  },
  {
    id: 'resource-ignored',
    bug: 'the next term of a node is not above the one that a resource has seen (leader.L6)',
    schedule: 'resource-ahead',
    file: CANDIDACY,
    find: 'this.#seenTerm = Math.max(this.#seenTerm, term);',
    replace: '',
  },
  {
    id: 'coarse-clock',
    bug: 'each tick of a coarse clock counts as a suspend (leader.L7)',
    schedule: 'uptime-seconds',
    file: 'src/common/leader-clock.ts',
    find: '- Math.max(this.#unitUs, TICK_US)',
    replace: '',
  },
];
