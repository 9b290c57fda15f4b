import { ms } from '../common/clocks.ts';
import { isControls } from '../common/controls-name.ts';
import type { Member } from '../common/member.ts';
import type { Warn } from '../common/warnings.ts';
import { NAMES_MAX } from '../election/settings.ts';
import type { Campaigns } from '../leadership/campaigns.ts';
import { lead } from '../leadership/lead.ts';
import { SharedHealth } from '../leadership/shared-health.ts';
import type { NodePort } from '../node/port.ts';
import { checkCandidacy } from '../options/election-options.ts';
import type { NodeHost } from './host.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { RECORD_PREFIX } from './schedule/schedule-record.ts';
import { sharesIn } from './distribute/share-tags.ts';
import { type Clocks, WrongClocks, votersTime } from './schedule/voters-time.ts';

/** Adapts a node to what the jobs need. No other file in this folder knows the node. */
export function nodeHost(port: NodePort, campaigns: Campaigns): NodeHost {
  const { settings, runtime, events } = port;
  const warn: Warn = (code, details) => events.warn(code, details);
  const monotonicMs = (): number => ms(runtime.elapsedUs());
  const setTimer: NodeHost['setTimer'] = (afterMs, callback) => port.setTimer(afterMs, callback);
  const members = (): readonly Member[] =>
    port.members().filter(({ state }) => state === 'alive' || state === 'suspect');
  // The list of members is the same object until one of them changes.
  let shares = { of: [] as readonly Member[], all: sharesIn([]) };

  const clocks = (): Clocks => {
    const read = port.voterClocks();
    const isClockless = ({ name, version = null }: Member): boolean =>
      version === null && read.voters.includes(name) && !read.readings.has(name);
    const areAllRead = read.voters.every((voter) => read.readings.has(voter));
    const clockless = areAllRead ? 0 : members().filter(isClockless).length;
    return { ...read, clockless, ownMs: runtime.now().wallMs };
  };
  const wrongClocks = new WrongClocks(settings.name, (details) => warn('clock-wrong', details));
  const quorumWatch = new QuorumWatch({
    leaseMs: ms(settings.election.leaseUs),
    monotonicMs,
    setTimer,
    isRecovering: (election) => port.knownLeader(election).reason === 'recovering',
    waiting: () => campaigns.waiting.filter((name) => !isControls(name)),
    warn,
  });
  events.on('quorum', (event) => quorumWatch.onQuorum(event));

  return {
    name: settings.name,
    renewMs: ms(settings.election.renewUs),
    leaseMs: ms(settings.election.leaseUs),
    drainMs: ms(settings.election.drainTimeoutUs),
    closing: port.closing.signal,
    monotonicMs,
    wallMs: () => runtime.now().wallMs,
    setTimer,
    roughNowMs: () => votersTime(clocks()).nowMs ?? runtime.now().wallMs,
    time: () => {
      const read = clocks();
      const time = votersTime(read);
      if (time.nowMs !== null) wrongClocks.check(read, time.nowMs);
      return time;
    },

    checkCandidacy: (name) => void checkCandidacy(settings, name, {}),
    leadByHash: async (name, job, options, conduct) => {
      const candidate = { ...checkCandidacy(settings, name, options), ranking: 'hash' } as const;
      return lead(port, campaigns, name, job, candidate, options, conduct);
    },
    sharedHealth: (name, isHealthy) => new SharedHealth(port, name, isHealthy),
    leadInTurn: async (name, job, signal, seat) => {
      const ranking = seat?.kind === 'schedule' ? 'hash' : 'age';
      // Any node may control a schedule, also one that may not lead.
      const candidate = isControls(name)
        ? { priority: 0, group: '' }
        : checkCandidacy(settings, name, {});
      return lead(port, campaigns, name, job, { ...candidate, ranking }, { signal }, { seat });
    },
    gate: campaigns.gate,
    freeElections: () => NAMES_MAX - campaigns.size,
    // `held` first: it is true for nearly every lock, and never waits for the node's thread.
    isKept: ({ held, name, term }) => held || (!port.isClosed && port.termOf(name) === term),
    leaderOf: (election) => {
      const { name, term, reason } = port.knownLeader(election);
      return { name, term, reason };
    },
    onLeader: (listener) => events.on('leader', listener),
    quorum: () => (port.hasQuorum() ? 'held' : quorumWatch.isLost ? 'lost' : 'unsure'),

    members,
    follow: (name) => port.follow(name),
    withSuccessor: (names) => port.withSuccessor(names),
    // Other saved values are the application's own, and may be secret.
    surveySchedules: () => port.survey(new TextEncoder().encode(RECORD_PREFIX)),
    publishJobs: (text) => port.setJobsTag(text),

    publishShare: (name, text) => {
      if (!port.isClosed) port.setShare(name, text);
    },
    shares: () => {
      const of = port.members();
      if (of !== shares.of) shares = { of, all: sharesIn(of) };
      return shares.all;
    },
    onMember: (listener) => events.on('member', listener),

    warn,
    warnOfNoQuorum: (election) => quorumWatch.warn(election),
    callbackFailed: (callback, error) => port.logger.error({ err: error }, `${callback} threw`),
    jobFailed: (details, error) => events.jobFailed(details, error),
    onWorkEnded: ({ name, term }) => port.setJobRunning(name, term, false),
    onStuck: (details) => {
      warn('run-stuck', details);
      port.reportStuck(details.election, details.term);
    },
    reportRun: (event) => events.emit('run', event),
    logShare: (details, text) => port.logger.info({ node: settings.name, ...details }, text),
  };
}
