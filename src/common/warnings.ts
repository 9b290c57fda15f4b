import type { ErrorCode } from './errors.ts';
import { type VoterFacts, adviceOnVoter, formatVoter, quoted } from './voter-text.ts';
import { age, duration } from './words.ts';

/** The details of any warning, as a listener gets them. */
export type Details = Readonly<Record<string, string | number | boolean>>;

export interface WarningKind<D> {
  readonly message: (details: D) => string;
  /** What to do, unless the message says so. */
  readonly advice?: string;
  /**
   * For how long `status` shows it. Default: five minutes after the node last gave it.
   * `while-true`: `status/conditions.ts` checks it anew, so it goes as soon as its cause does.
   */
  readonly lasts?: 'until-restart' | 'while-true' | 'while-alone';
}

const warning = <D>(kind: WarningKind<D>): WarningKind<D> => kind;

/** The command line and scenario files say the same of their deprecated names. */
export const withoutEffect = (names: string): string =>
  `deprecated and without effect, so you can leave out: ${names}`;

const SLOWER = 'choose a slower preset on all nodes';

/*
 * Every warning. Users test these codes, so never rename one. The headings and comments become the
 * tables in docs/reference/errors.md: `npx vitest run test/docs-warnings.test.ts --update`.
 */
const WARNINGS = {
  // ── Network ──

  /**
   * No seed has answered for 5 s. See
   * [troubleshooting](../guides/troubleshooting.md#a-node-finds-nobody).
   */
  'silent-seeds': warning<{ seeds: string; hint: string }>({
    message: ({ seeds, hint }) => `no answer from ${seeds}; ${hint}`,
    lasts: 'while-alone',
  }),
  /**
   * No datagram has arrived for 5 s. The other nodes are down, or a firewall drops inbound traffic.
   */
  'nothing-received': warning<{ hint: string }>({
    message: ({ hint }) => hint,
    lasts: 'while-alone',
  }),
  /**
   * Multicast discovery failed at `step`. For `open`, another program holds port 5353 exclusively.
   * For `join`, check `net.ipv4.igmp_max_memberships`. For `send`, check the firewall.
   */
  'discovery-unavailable': warning<{ step: string; error: string }>({
    message: ({ step, error }) =>
      step === 'join'
        ? `others are not heard on some local networks, because multicast DNS cannot be joined there (${error}); name them as seeds, or advertise one interface`
        : step === 'send'
          ? `others cannot be found on the local network, because multicast DNS cannot be sent on any interface (${error}); name them as seeds, or check the firewall`
          : `others cannot be found on the local network, because the port of multicast DNS cannot be opened (${error}); name them as seeds, or let the program that holds it share it`,
  }),
  /** The interface in `advertise` is missing or has no address yet. */
  'interface-not-ready': warning<{ interface: string; advertised: string; interfaces: string }>({
    message: ({ interface: name, advertised, interfaces }) =>
      `the interface ${name} has no address, so others are told ${advertised}; interfaces with an address: ${interfaces === '' ? 'none' : interfaces}`,
    advice: 'check the name of the interface in `advertise`',
  }),
  /** A member answers at another address than it advertises. Correct its `advertise`. */
  'address-mismatch': warning<{ member: string; claimed: string; reached: string }>({
    message: ({ member, claimed, reached }) =>
      `${member} tells others the address ${claimed}, but is reached at ${reached}; correct the address that it advertises`,
  }),
  /** Datagrams between this node and a member pass in one direction only. */
  'one-way-link': warning<{ member: string; address: string; broken: string; probes: number }>({
    message: ({ member, address, broken }) =>
      `${member} at ${address} answers other members, but no datagrams get through ${broken}`,
    advice: 'look for a firewall between the two machines',
  }),
  /** A cluster with another name sends to this node. Check the seeds. */
  'foreign-cluster': warning<{ from: string }>({
    message: ({ from }) =>
      `${from} sends datagrams of another cluster; check the seeds there and here`,
  }),
  /** A node runs an [incompatible release](../guides/upgrading.md#from-01). */
  'other-version': warning<{ from: string }>({
    message: ({ from }) =>
      `${from} runs a version of Bellwether that does not understand this one, so the two ignore each other; run the same version on all nodes`,
  }),
  /**
   * Another process uses this node's name. The library emits an [event](events.md) of this name
   * instead.
   */
  'name-conflict': warning<{ rival: string; gaveUp: boolean }>({
    message: ({ rival, gaveUp }) =>
      `another process at ${rival} has the same name as this node${gaveUp ? ', so this node has left the cluster' : ''}; give each node a name of its own`,
  }),
  /**
   * A member has failed or crashed three times within ten minutes, or a voter has left five times
   * soon after its start.
   */
  'member-flapping': warning<{ member: string; times: number; withinMs: number }>({
    message: ({ member, times, withinMs }) =>
      `${member} has failed or restarted ${times} times within ${age(withinMs)}`,
    advice:
      "read its log, and check its network, power and load; if all members are named, check this node's",
  }),
  /** The voters answer so slowly that one lost datagram can cost a lease. Use a slower preset. */
  'slow-network': warning<{ rttMs: number; allowedMs: number }>({
    message: ({ rttMs, allowedMs }) =>
      `a majority of the voters takes ${duration(rttMs)} to answer; above ${duration(allowedMs)} one lost packet can cost a leader its lease`,
    advice: SLOWER,
  }),

  // ── Security ──

  /** The node is reachable from other machines and has no [key](../guides/keys.md). */
  'no-key': warning<Record<never, never>>({
    message: () =>
      'anybody who can send datagrams to this node can take over the cluster; make a key with `bellwether keygen` and give it to every node',
    lasts: 'until-restart',
  }),
  /** A sender has no key. Its datagrams are dropped. */
  'plain-peer': warning<{ from: string }>({
    message: ({ from }) =>
      `${from} sends datagrams that are not encrypted; it is a node without a key, or a stranger`,
    advice: 'if it is one of your nodes, give it the key file',
  }),
  /** A sender uses a key, but this node has none. */
  'sealed-peer': warning<{ from: string }>({
    message: ({ from }) =>
      `${from} sends encrypted datagrams, and this node has no key; give it the key file of the others`,
  }),
  /** A sender has another key or cluster name. */
  'unknown-key': warning<{ from: string }>({
    message: ({ from }) =>
      `${from} sends datagrams that were encrypted with another key, or for another cluster; check the key file and the cluster name there and here`,
  }),
  /** `sealing` is not `require`, so the node still accepts plaintext. */
  unsealed: warning<{ sealing: string }>({
    message: ({ sealing }) =>
      `this node accepts datagrams that are not encrypted, because sealing is '${sealing}'; strangers can take over the cluster until every node uses 'require'`,
    lasts: 'until-restart',
  }),
  /** The key file cannot be reloaded. The node keeps its current keys. */
  'key-file': warning<{ problem: string }>({
    message: ({ problem }) =>
      `the key file could not be read again, so this node keeps its present keys: ${problem}`,
    advice: 'repair the key file',
  }),
  /** The node keeps a removed key, because `members` still encrypt with it. */
  'key-in-use': warning<{ key: string; members: string }>({
    message: ({ key, members }) =>
      `the key ${key} was removed from the key file, but stays in use while these members still encrypt with it: ${members}`,
    advice: 'give these members the new key file',
  }),
  /** All local users can read the key file. */
  'key-file-exposed': warning<{ file: string }>({
    message: ({ file }) =>
      `all users of this machine can read the key file ${file}; \`chmod 600\` prevents that`,
    lasts: 'until-restart',
  }),
  /** Other users can enter the state directory. */
  'state-dir-exposed': warning<{ directory: string; mode: string; advice: string }>({
    message: ({ directory, mode, advice }) =>
      `other users may enter the state directory ${directory} (mode ${mode}); ${advice}`,
    lasts: 'until-restart',
  }),

  // ── Voters and storage ──

  /** The node knows no [voters](../guides/voters.md), so nobody can lead. */
  'no-voters': warning<{ othersFiles: string }>({
    message: ({ othersFiles }) =>
      `this node knows no voters, so nobody can lead; ${
        othersFiles === ''
          ? 'name them with `voters` on every node, or create the cluster with `bellwether init`'
          : `its state directory has only files for another name or cluster: ${othersFiles}`
      }`,
    lasts: 'while-true',
  }),
  /** The node waits for an election, but too few voters answer. */
  'no-quorum': warning<{ election: string; others: number; missing: string }>({
    message: ({ election, others, missing }) =>
      `this node waits for '${election}'${others > 0 ? ` and ${others} more` : ''}, but too few voters answer to elect anybody${missing === '' ? '' : `; no answer from ${missing}`}`,
    lasts: 'while-true',
  }),
  /**
   * A voter has been gone or unseen for 10 s, or two leases if that is longer. `cause` points out a
   * likely typo in its name.
   */
  'voter-missing': warning<{
    voter: string;
    state: VoterFacts['state'];
    cause: string;
    canReplace?: boolean;
  }>({
    message: ({ voter, state, cause, canReplace = true }) => {
      const facts = { name: voter, state, cause: cause === '' ? null : cause };
      return `${formatVoter(facts)}; ${adviceOnVoter(facts, canReplace)}`;
    },
    lasts: 'while-true',
  }),
  /** One of several machines holds a quorum by itself. */
  'votes-on-one-machine': warning<{ voters: string; total: number }>({
    message: ({ voters, total }) =>
      `one machine has a quorum by itself, so nobody can lead if it fails: it runs ${voters}, of ${total} in all; run nodes with a state directory on three machines, or move a vote with \`bellwether voters replace\``,
    lasts: 'while-true',
  }),
  /**
   * This process cannot [take over its machine's vote](../guides/several-processes.md). It keeps
   * trying.
   */
  'no-machine-node': warning<{ name: string; problem: string }>({
    message: ({ name, problem }) =>
      `${name}, the node of this machine, does not run, and this process cannot start it: ${problem}`,
  }),
  /**
   * `peer` has another `leaseMs`, `driftPpm` or first list of voters, so the two ignore each other
   * in elections.
   */
  'config-mismatch': warning<{
    peer: string;
    leaseMs: number;
    ourLeaseMs: number;
    driftPpm: number;
    ourDriftPpm: number;
    voters: string;
  }>({
    message: ({ peer, leaseMs, ourLeaseMs, driftPpm, ourDriftPpm, voters }) => {
      const why =
        leaseMs !== ourLeaseMs
          ? `its leaseMs is ${leaseMs}, ours ${ourLeaseMs}`
          : driftPpm !== ourDriftPpm
            ? `its driftPpm is ${driftPpm}, ours ${ourDriftPpm}`
            : `it belongs to another cluster, whose voters are ${voters}`;
      return `${peer} takes no part in elections with this node: ${why}`;
    },
    advice: 'give all nodes the same preset and times, and each cluster its own name',
  }),
  /** [Two clusters](../guides/troubleshooting.md#two-nodes-lead) with the same name have met. */
  'foreign-voters': warning<{ member: string; address: string; ours: string; theirs: string }>({
    message: ({ member, address }) =>
      `${member} at ${address} belongs to another cluster of the same name, with voters and leaders of its own; stop the nodes of one of the two clusters, or give each its own cluster name`,
  }),
  /**
   * The state directory cannot be written (`cause`). Leases continue, but this voter confirms no
   * saves or voter changes and may refuse new leaders. It recovers when the disk does.
   */
  'not-kept': warning<{ cause: string }>({
    message: ({ cause }) =>
      `the state directory cannot be written (${cause}); until it can be, this voter confirms no saved values and no changes of the voters, and may refuse new leaders`,
    lasts: 'while-true',
  }),
  /**
   * This voter's state directory was emptied or replaced, as `peer` can prove. It catches up by
   * itself. See [maintenance](../guides/maintenance.md#replace-a-disk).
   */
  'state-lost': warning<{ peer: string }>({
    message: ({ peer }) =>
      `the state directory of this voter was emptied: ${peer} knows an earlier one; the voter copies the saved values from the others, and flags those that it cannot be sure of`,
    advice: 'if nobody has replaced its disk, put the state directory where it outlasts a restart',
  }),
  /**
   * This voter's state directory is an [older copy](../guides/maintenance.md#after-a-restore). It
   * does not vote until it has caught up.
   */
  'state-restored': warning<{ peer: string }>({
    message: ({ peer }) =>
      `the state directory of this voter was restored from a backup or an image: ${peer} knows a later start or write of it; the voter does not vote until it has caught up with the others`,
    advice: 'leave the state directory out of backups',
  }),
  /** A restored voter cannot catch up, because too few of the others answer it. */
  'voter-restored': warning<{ voter: string; missing: string; running: string }>({
    message: ({ voter, missing, running }) =>
      `${voter} does not vote, because its state directory was restored from a backup and too few voters answer it to catch up; ${
        missing === ''
          ? 'look at the network between it and the other voters'
          : `start these voters: ${missing}. Only if they are gone for good, and are not running anywhere, go on without their saved values: \`bellwether voters force ${running.split(' ').map(quoted).join(' ')} --yes\``
      }`,
  }),
  /**
   * Voters have served before they learned that they had lost state. All older values are
   * [flagged](guarantees.md#lost-and-restored-disks), and every leader steps down once.
   */
  'values-in-doubt': warning<{ voter: string }>({
    message: ({ voter }) =>
      `voters have served with an emptied or restored state directory, as ${voter} reports; saved values may have gone back or vanished, and are flagged mayBeLost until they are saved again`,
    advice:
      'check the work that depends on saved values; a restart of this node clears the warning',
    lasts: 'until-restart',
  }),
  /**
   * The state directory has nothing for this node, but the state of one that does not run. The host
   * may have been [renamed](../guides/maintenance.md#rename-hosts).
   */
  'state-of-other-name': warning<{ name: string; files: string }>({
    message: ({ name, files }) =>
      `the state directory has no state for this node's name, but that of ${name}, which does not run: ${files}; this node does not use the saved values in it. If this machine was ${name}, carry them over: start it with --name ${quoted(name)} and the voters that it was given then, whatever its host is called now`,
    lasts: 'until-restart',
  }),
  /** A write to the state directory has taken longer than a lease. The effects are those of `not-kept`. */
  'disk-stalled': warning<{ afterMs: number }>({
    message: ({ afterMs }) =>
      `a write to the state directory has not ended after ${duration(afterMs)}; leases go on, but this voter confirms no saved values meanwhile`,
    lasts: 'while-true',
  }),
  /** A save or a read has waited for longer than a lease. `disks` names the failing voters. */
  'save-waits': warning<{ election: string; waitedMs: number; disks: string }>({
    message: ({ election, waitedMs, disks }) =>
      `a saved value of '${election}' has waited for a majority of the voters for ${duration(waitedMs)}${disks === '' ? '' : `; the disks of these voters fail or stall: ${disks}`}`,
    advice: 'check the disks of the voters',
  }),
  /** A saved value [may have been lost](guarantees.md#saved-values). */
  'record-doubtful': warning<{ election: string; hasValue: boolean }>({
    message: ({ election, hasValue }) =>
      `${hasValue ? `the saved value of '${election}' may not be the latest` : `'${election}' has no saved value, but one may have been lost`}; values can be lost when voters without a state directory start together, when state directories are lost or restored, when voters are forced, and by eviction`,
    advice: 'check the value and save it again; give each voter a state directory',
  }),
  /** The voter is full and has evicted the oldest unused value. */
  'record-evicted': warning<{ election: string; limit: number }>({
    message: ({ election, limit }) =>
      `this voter keeps ${limit} saved values, so it has evicted the oldest unused one, that of '${election}'; delete values that are no longer needed`,
  }),
  /**
   * The voter keeps too many deletions for an absent voter, and refuses new names. Restore or
   * replace the absent one.
   */
  'records-full': warning<{ limit: number }>({
    message: ({ limit }) =>
      `this voter keeps ${limit} saved values and deletions, and takes none for further names; deletions stay until every voter has seen them, so bring back or replace the voter that is away`,
  }),

  // ── Time and load ──

  /**
   * A peer's clock drifts by more than half of `driftPpm`. Fix it before it [endangers
   * safety](guarantees.md).
   */
  'clock-rate': warning<{ peer: string; ppm: number; allowed: number }>({
    message: ({ peer, ppm, allowed }) =>
      `the clock of ${peer} runs ${percent(ppm)} ${ppm < 0 ? 'slower' : 'faster'} than ours; leases are safe up to ${percent(allowed)}`,
    advice: 'correct the clock of that machine',
  }),
  /**
   * The wall clock of `member` is `offsetMs` away from the voters' time, or that time has gone back
   * by more than an hour.
   */
  'clock-wrong': warning<{ offsetMs: number; member?: string; election?: string }>({
    message: ({ member, election, offsetMs }) => {
      const by = `${age(Math.abs(offsetMs))} ${offsetMs < 0 ? 'behind' : 'ahead of'}`;
      return member === undefined
        ? `the voters' time is ${by} the last due time of '${election}', so most clocks are wrong or were; the schedule goes on from now`
        : `the clock of ${member} is ${by} the time that a majority of the voters has reached`;
    },
    advice: 'check the time service of that machine',
  }),
  /** A wall clock shows a day before 2020, so it was never set. */
  'clock-unset': warning<{ members: string; day: string }>({
    message: ({ members, day }) =>
      `the clock of ${members} shows ${day}; if most voters' clocks do, schedules run at wrong times, and terms may fall when voters lose their state`,
    advice: 'set the clock, and enable a time service such as systemd-timesyncd',
    lasts: 'while-true',
  }),
  /** The process was late three times in a minute. Reduce its load, or set `maxBlockMs`. */
  'slow-host': warning<{ times: number; lateMs: number; allowedMs: number }>({
    message: ({ lateMs, allowedMs }) =>
      `this process was late three times within a minute, by up to ${duration(lateMs)}; above ${duration(allowedMs)} a leader may learn too late that its lease has ended`,
    advice: `give the process more CPU or the event loop less work at a time, set maxBlockMs, or ${SLOWER}`,
  }),
  /** The preset `fast` runs without its thread, so a long garbage collection can cost a lease. */
  'no-thread': warning<{ problem: string; pauseMs: number }>({
    message: ({ problem, pauseMs }) =>
      `the node runs in the application's thread, because its own does not start (${problem}); a block of the event loop or a garbage collection of more than ${duration(pauseMs)} can cost a lease`,
    advice: `use Node.js and allow worker threads, or ${SLOWER}`,
    lasts: 'until-restart',
  }),
  /** The event loop was blocked for longer than `maxBlockMs`. */
  'blocked-too-long': warning<{ maxBlockMs: number }>({
    message: ({ maxBlockMs }) =>
      `the event loop was blocked for longer than maxBlockMs (${duration(maxBlockMs)}), so this node gave up its leases and was no candidate until the loop turned again`,
    advice: 'look for the hang, or raise maxBlockMs',
  }),
  /**
   * `count` events were dropped while the event loop was blocked. Read `members` and `leader()`
   * again.
   */
  'events-dropped': warning<{ count: number }>({
    message: ({ count }) =>
      `${count} events and log lines were dropped while the event loop was blocked; read the present state from the node`,
  }),
  /** A [limit](../internals/limits.md) was reached for the first time. */
  limit: warning<{ limit: string; value: number }>({
    message: ({ limit, value }) => `the limit '${limit}' (${value}) was reached`,
    advice: '`metrics()` counts how often; docs/internals/limits.md explains the limit',
  }),
  /** The node cannot follow any more elections. */
  'names-limit': warning<{ limit: number }>({
    message: ({ limit }) =>
      `this node was asked about more than ${limit} elections; it does not follow the rest`,
    advice: 'stop following elections that are no longer needed',
  }),

  // ── Jobs ──

  /** A job threw. The log has the stack trace. */
  'job-failed': warning<{
    election: string;
    message: string;
    term?: number;
    token?: string;
    retryMs?: number;
    due?: string;
    attempt?: number;
  }>({
    message: ({ election, retryMs, due, message }) =>
      `the job of '${election}' threw "${message}"; ${due === undefined ? `next try in ${duration(retryMs ?? 0)}` : `the run due at ${due} is ${retryMs === undefined ? 'not repeated' : `tried again in ${duration(retryMs)}`}`}`,
    advice: 'the log of that node has the stack',
  }),
  /** A job still runs after its lease has ended. Make it honour `signal`. */
  'job-outlives-lease': warning<{ election: string; term: number }>({
    message: ({ election, term }) =>
      `the job of '${election}' still runs although its lease has ended (term ${term})`,
    advice: 'make the job stop when the signal of its lease aborts',
  }),
  /**
   * The node closed while your code held a lease, so the next leader must wait for it to expire.
   */
  'lease-not-released': warning<{ election: string; term: number }>({
    message: ({ election }) =>
      `this node closed while the lease of '${election}' was still held; no other node can lead until the lease has run out`,
  }),
  /** The helper process of `releaseOnExit` is not running. */
  'no-companion': warning<{ problem: string }>({
    message: ({ problem }) =>
      `the process that releases leases after \`kill -9\` does not run (${problem}); after a kill, the next leader has to wait until the lease has run out`,
    advice: 'remove the cause and restart the node',
    lasts: 'until-restart',
  }),
  /** `isHealthy` fails, but no other node can take over. */
  'unhealthy-leader': warning<{ election: string }>({
    message: ({ election }) =>
      `this node leads '${election}' although it is not healthy, because no other node can take over`,
    advice: 'repair this node, or start another candidate',
  }),
  /**
   * A scheduled run was [skipped](../guides/schedules.md#check-that-it-ran). Check whether you must
   * do its work yourself.
   */
  'run-skipped': warning<{ election: string; due: string; reason: string; attempts: number }>({
    message: ({ election, due, reason, attempts }) => {
      const why =
        reason === 'too-late'
          ? 'could not begin within maxLateMs'
          : reason === 'paused'
            ? 'is not repeated, because the schedule is paused'
            : reason === 'at-most-once'
              ? 'was interrupted, and is not repeated because the guarantee is at-most-once'
              : `is given up after ${attempts} attempts, of which three ended with the loss of the node or its lease; the job may crash the process, or block the event loop for too long (see maxBlockMs)`;
      return `the run of '${election}' due at ${due} ${why}`;
    },
    advice: 'check whether the work of that run must be done by hand',
  }),
  /**
   * A run is still going when the next one is due, or a due time has passed without a run. `others`
   * counts the schedules that became overdue at the same moment.
   */
  'schedule-overdue': warning<{
    election: string;
    due: string;
    isRunning: boolean;
    others: number;
  }>({
    message: ({ election, due, isRunning, others }) =>
      `the run of '${election}' due at ${due} has not begun${isRunning ? ', because an earlier run is still going' : ''}${others > 0 ? `; ${others} more schedules are overdue` : ''}`,
    advice:
      'if a run hangs, restart its node and set timeoutMs (--timeout-ms); otherwise the schedule needs a quorum and a healthy candidate',
    lasts: 'while-true',
  }),
  /** A job has ignored its `timeoutMs` for `drainTimeoutMs`, and blocks the next run. */
  'run-stuck': warning<{ election: string; term: number; due: string }>({
    message: ({ election, due }) =>
      `the run of '${election}' due at ${due} has timed out and does not stop; no other run begins until it has ended`,
    advice:
      "restart this process; make the job stop when run.signal aborts, or set onOverrun: 'exit'",
  }),
  /** For ten seconds, this node has had another expression or zone than the schedule's leader. */
  'schedules-differ': warning<{ election: string; ours: string; leader: string; theirs: string }>({
    message: ({ election, ours, leader, theirs }) =>
      `the schedule '${election}' has the expression ${ours} here, but its leader ${leader} runs ${theirs}`,
    advice: 'finish the deploy, or give different jobs different names (--election)',
    lasts: 'while-true',
  }),
  /** A schedule was paused while `members` run a release that does not know pauses. */
  'pause-ignored': warning<{ election: string; members: string }>({
    message: ({ election, members }) =>
      `'${election}' is paused, but it runs again if one of these nodes of an earlier release takes it over: ${members}`,
    advice: 'upgrade those nodes, or stop the schedule there',
  }),
  /** Items of a distribution have failed or resigned three times in a row on one node. */
  'items-failing': warning<{ distribution: string; count: number; node: string }>({
    message: ({ distribution, count, node }) =>
      `${count === 1 ? 'an item' : `${count} items`} of '${distribution}' keep${count === 1 ? 's' : ''} failing on ${node}`,
    advice: 'look for job-failed in the log of that node',
    lasts: 'while-true',
  }),
  /** For ten seconds, `isHealthy` has kept every node from the items of a distribution. */
  'items-unserved': warning<{ distribution: string; count: number }>({
    message: ({ distribution, count }) =>
      `no node takes the ${count} items of '${distribution}', because none is healthy`,
    advice: 'repair what isHealthy checks',
    lasts: 'while-true',
  }),
  /** A caller of `withLock` has waited for a minute while another one in this node held the lock. */
  'lock-nested': warning<{ election: string; waitedMs: number }>({
    message: ({ election, waitedMs }) =>
      `a caller has waited ${duration(waitedMs)} for the lock '${election}', which this node holds; if the holder waits for that caller, neither ever ends`,
    advice: 'a lock is not reentrant: pass the lease to the inner function, or set waitMs',
  }),
  /** A schedule has overwritten a value that `lead` or `withLock` saved under the same name. */
  'record-replaced': warning<{ election: string }>({
    message: ({ election }) =>
      `the saved text of '${election}' was not written by a schedule; the schedule replaces it, and starts with the next due time`,
    advice: 'if another job uses this name, give the two different names',
  }),
  /** The function that lists a distribution's items failed. The last list stays in use. */
  'items-failed': warning<{ distribution: string; message: string }>({
    message: ({ distribution, message }) =>
      `the items of '${distribution}' could not be listed, so the last list stays: ${message}`,
    advice: 'correct the function that lists the items',
  }),
  /**
   * The node uses an item's election for something else, or has too many elections. It retries
   * every 5 s.
   */
  'item-refused': warning<{ distribution: string; election: string; message: string }>({
    message: ({ election, message }) =>
      `this node cannot bid for the item '${election}', and keeps trying: ${message}`,
    advice: 'give the distribution a name that no other election uses, or fewer items',
  }),
  /** An item called `setPayload`, which fails for all but a few items. */
  'item-payload': warning<{ distribution: string }>({
    message: ({ distribution }) =>
      `an item of '${distribution}' sets a payload; all payloads share the 512 bytes of this node's tags, so from about the eighth item setPayload throws and the item is not served`,
    advice: 'publish the port once with `setTags`, and find the owner of an item with `locate`',
  }),
  /** A method got a [doubtful argument](library.md#argument-checks). */
  'doubtful-argument': warning<{ message: string }>({
    message: ({ message }) => message,
    advice: 'correct the call',
  }),
  /**
   * The `options` are [from 0.1](../guides/upgrading.md#programs-written-for-01) and have no
   * effect.
   */
  deprecated: warning<{ options: string }>({
    message: ({ options }) => withoutEffect(options),
    lasts: 'until-restart',
  }),

  // ── Maintenance ──

  /** A [cordoned](../guides/stopping.md#cordon-a-machine) node goes on leading. */
  'cordon-kept': warning<{ election: string; others: number }>({
    message: ({ election, others }) =>
      `this node is cordoned, but keeps '${election}'${others > 0 ? ` and ${others} more` : ''}, because no other node can take over`,
    advice: 'start a candidate on a node that is not cordoned',
    lasts: 'while-true',
  }),
  /** The state directory could not be written. The call has taken effect until the next start. */
  'cordon-not-stored': warning<{ isCordoned: boolean; cause: string }>({
    message: ({ isCordoned, cause }) =>
      `the state directory cannot be written (${cause}), so after a restart this node ${isCordoned ? 'may no longer be cordoned' : 'may be cordoned again'}`,
    advice: 'repair the disk, and repeat the call',
  }),
  /** A voter that the quorum needed has [waited in vain](../guides/stopping.md#what-can-cut-a-drain-short). */
  'drain-cut-short': warning<{ election: string; member: string }>({
    message: ({ election, member }) =>
      `this voter leaves although the job of '${election}' on ${member} still drains, so that job loses its lease`,
    advice: 'give all nodes the same drainTimeoutMs, and `close` a timeoutMs above it',
  }),

  // ── Command line ──

  /** `exec` cannot find or run its program. */
  'no-program': warning<{ message: string }>({
    message: ({ message }) => message,
    advice: 'install the program, or correct its path and rights',
  }),
  /** A [check](exec.md#checks) of `exec` has failed. It is repeated each minute while that lasts. */
  'check-failed': warning<{ election: string; flag: string; problem: string }>({
    message: ({ election, flag, problem }) => `${flag} of '${election}' fails: ${problem}`,
    advice: 'repair what it checks; until then, the program goes to a machine where it passes',
  }),
  /** Another machine answers for the [floating address](exec.md#exec---address). `exec` waits. */
  'address-in-use': warning<{ address: string; mac: string }>({
    message: ({ address, mac }) =>
      `the machine with the MAC ${mac} answers for ${address}, so this one does not take the address`,
    advice: 'remove the address there and from the pool of the DHCP server, or choose another',
  }),
  /** The floating address cannot be set or removed here. Another machine takes over if it can. */
  'address-failed': warning<{ address: string; problem: string }>({
    message: ({ address, problem }) => `this machine cannot keep ${address}: ${problem}`,
    advice: 'check the interface with `ip address`',
  }),
  /**
   * An agent leads the election that `exec` waits for, so the program runs nowhere. Give `exec` its
   * own `--election`, or the agent `--no-election`.
   */
  'idle-leader': warning<{ election: string; leader: string }>({
    message: ({ election, leader }) =>
      `the agent ${leader} leads '${election}' and runs no program, so this one runs nowhere; give exec an --election of its own, or start the agent with --no-election`,
  }),
  /** The agent cannot open its control socket. Choose a path with `--socket`. */
  'no-socket': warning<{ message: string }>({
    message: ({ message }) =>
      `commands such as \`bellwether leave\` cannot reach this agent: ${message}`,
    advice: 'choose a path with --socket',
    lasts: 'until-restart',
  }),
  /** The file of an agent's socket was deleted. The agent creates it again, or says why it cannot. */
  'socket-removed': warning<{ path: string; problem: string }>({
    message: ({ path, problem }) =>
      `the socket ${path} was removed, ${problem === '' ? 'and has been created again' : `so commands and leases cannot reach this agent: ${problem}`}`,
    advice: 'keep cleaners of temporary files away from it, or choose another path with --socket',
  }),
  /** The reader of the output stalled, and `lines` lines were dropped. */
  'log-dropped': warning<{ lines: number }>({
    message: ({ lines }) =>
      `${lines} lines of output were dropped, because their reader had stalled`,
    advice: 'check the log collector',
  }),
};

type Table = typeof WARNINGS;

/** What a warning is about. A node that its cluster dismisses warns with the code of that error. */
export type WarningCode = keyof Table | ErrorCode;

export type DetailsOf<C extends WarningCode> = Readonly<
  C extends keyof Table ? Parameters<Table[C]['message']>[0] : { message: string }
>;

export type Warn = <C extends WarningCode>(code: C, details: DetailsOf<C>) => void;

/** Says which job has failed. */
export type JobFacts = Omit<DetailsOf<'job-failed'>, 'message'>;

/** A code with the details that belong to it. */
export type Warning = {
  [C in WarningCode]: { readonly code: C; readonly details: DetailsOf<C> };
}[WarningCode];

/** @returns Undefined for the code of an error, or one of a later release. */
export const warningKind = (code: string): WarningKind<Details> | undefined =>
  Object.hasOwn(WARNINGS, code)
    ? (WARNINGS[code as keyof Table] as unknown as WarningKind<Details>)
    : undefined;

/** Returns a warning as a sentence: ours, the `message` in its details, or a list of the details. */
export function formatWarning(code: string, details: Details): string {
  const kind = warningKind(code);
  if (kind !== undefined) return kind.message(details);
  if (typeof details['message'] === 'string') return details['message'];
  return Object.entries(details)
    .map(([name, value]) => `${name} ${value}`)
    .join(', ');
}

const percent = (ppm: number): string => `${(Math.abs(ppm) / 10_000).toFixed(1)} %`;
