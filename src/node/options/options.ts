import { type Address, parseAddress, splitZone, withDefaultPort } from '../../common/address.ts';
import type { Logger } from '../../common/logger.ts';
import { shortHash } from '../../common/replicas.ts';
import type { Sealing } from '../../common/sealing.ts';
import { us } from '../../common/clocks.ts';
import { machineId } from '../../common/machines.ts';
import type { Tags } from '../../common/member.ts';
import type { ElectionConfig } from '../../election/settings.ts';
import { namedVoters } from '../../election/reconfiguration/configuration.ts';
import type { MembershipConfig } from '../../membership/config.ts';
import { DRAIN_MS, GRACE_MS } from '../../common/closing-times.ts';
import { PACKET_BUDGET_BYTES } from '../../common/limits.ts';
import { LEADER_CLOCK_LAG_US } from '../../common/leader-clock.ts';
import { type BlockLimits, blockLimitsOf } from './block-limits.ts';
import { PRESETS, type Preset, type PresetName } from './presets.ts';

export type Role = 'candidate' | 'witness' | 'observer' | 'member';

/** Whether a node with this role must not be named as a voter. */
export const isNonVoting = (role: Role | undefined): role is 'observer' | 'member' =>
  role === 'observer' || role === 'member';

/**
 * The options of `createNode`. A node can only lead if it has `voters`, a `stateDir` or
 * `minReplicas`, and needs a key unless it listens on loopback. All times are in milliseconds.
 */
export interface NodeOptions {
  /**
   * The cluster's name. Datagrams of other clusters are counted and ignored. Default: `default`.
   */
  readonly cluster?: string | undefined;
  /**
   * This node's name: 1 to 64 printable ASCII characters without spaces. It must be unique in the
   * cluster, and the same after a restart. Default: the host's name.
   */
  readonly name?: string | undefined;
  /**
   * The machine that this node runs on. The cluster spreads its votes over machines. Name it where
   * the node cannot tell, as in a container. Default: detected.
   */
  readonly machine?: string | undefined;
  /**
   * The address and port to listen on, as `host:port` with a numeric host. With port 0, the system
   * chooses the port. `[::]:7946` takes both IPv6 and IPv4. Without a host, the node listens on
   * all IPv4 addresses, and on IPv6 too if a seed or this host has nothing else. Default: `:7946`.
   */
  readonly bind?: string | undefined;
  /**
   * Lets several processes with these same options run on one machine. The one that gets the port
   * has the name, the vote and the state directory. The others can lead under names such as
   * `app-1~7956`, on the ports from 10 to 73 above it, and take over when the port becomes free.
   *
   * - If the process with the port hangs, the machine does not vote.
   * - A sibling that has taken over the port has two names. Pass both to one call of `broadcast`,
   *   or it hears the notice twice.
   * - `distribute` counts processes, so a machine with more of them gets more items.
   * - Commands treat the processes as one node. `resign` and `handover` go to the process that
   *   leads, and a cordon also covers processes that start later. `changeVoters` and `forceVoters`
   *   work only in the process with the port, which `bellwether voters` finds by itself.
   * - Under `node:cluster`, `worker.disconnect()` sends no signal. A process that listens for the
   *   event `disconnect` must close its node. Otherwise the node closes by itself after 5 s, with a
   *   limit of ten minutes. Node.js emits that event only once all connections have ended, so let
   *   the primary call `worker.process.kill()` a few seconds later.
   *
   * Default: true in a worker of `node:cluster`, and so in the cluster mode of pm2.
   */
  readonly multiProcess?: boolean | undefined;
  /**
   * The address to which other nodes send: `host:port`, or an interface, such as `eth0` or
   * `eth0:7946`. With a host name or an interface, the node notices when its address changes. A
   * name means an interface if the host has one of that name. A node with only IPv4 and one with only
   * IPv6 cannot vote for each other.
   *
   * Default: the address in `bind`. If that is a wildcard, it is the address from which this host
   * reaches the seeds, also after it has changed.
   */
  readonly advertise?: string | undefined;
  /**
   * Some members through which this node joins the cluster, up to 64. Each is `host` or
   * `host:port`; the default port is 7946. Host names are looked up. A name such as
   * `_bellwether._udp.example.org` is a DNS service, and means all of its hosts and ports. The node
   * ignores its own address, so all nodes can have the same list.
   *
   * A node finds what `getent ahosts` finds, but ignores `rotate`, `sortlist` and the order in
   * `nsswitch.conf`. List recursive name servers first, because it takes a referral for a name
   * without addresses. It resolves its seeds every 5 s while it is alone, and then every minute. If
   * your name server drops AAAA queries, set `RES_OPTIONS=no-aaaa`, or each look-up waits for their
   * timeout. Search domains do not apply to a DNS service, and its priorities and weights are
   * ignored.
   *
   * After a change of the seeds, a node uses the addresses in its state directory only if a seed is
   * among them, so that a clone in staging does not look for production.
   */
  readonly seeds?: readonly string[] | undefined;
  /**
   * Whether to find the other nodes on the local network by multicast DNS. This shows everybody on
   * that network this node's port, and a number computed from the cluster's name. Default: true if
   * the node has a key and no `seeds`, and `bind` is not a loopback address. A replica needs
   * `seeds`, or an explicit true here.
   */
  readonly discover?: boolean | undefined;
  /**
   * The directory in which the node keeps what a voter must remember, and the addresses of members,
   * so that it finds them again without its seeds. It is created if necessary. Nodes with different
   * names may share it, but never copy or restore a node's files.
   * A voter needs one, on a disk or a persistent volume. On loopback, only `save` needs it.
   * Default: none.
   *
   * A node's files have one owner, for which a second process waits. So give a one-off container
   * beside a running service another `name`, no `stateDir`, the list of `voters`, and the service
   * as its seed, at an address that the container reaches. While the service is stopped, that
   * container needs the service's own options, or it finds no quorum.
   */
  readonly stateDir?: string | undefined;
  /**
   * Lets a voter listen beyond loopback without a `stateDir`, or with one on an overlay, tmpfs,
   * ramfs or `emptyDir`. On loopback, it allows `save` without a `stateDir`. A restart of most
   * voters then loses saved values, last runs and pauses. Default: the environment variable
   * `BELLWETHER_VOLATILE`, or false.
   *
   * Also set it for an overlay that is persistent, as on OpenWrt. The check does not recognise
   * fuse-overlayfs.
   */
  readonly volatile?: boolean | undefined;
  /**
   * The names of the nodes that vote, at most 31. Three or five are best. Give all nodes the same
   * list. A node without this list learns from the others which nodes vote, and can lead only if it
   * has a `stateDir`.
   */
  readonly voters?: readonly string[] | undefined;
  /**
   * A voter that has been gone for this long is replaced by a running node that has a state
   * directory and does not vote yet. With 0, voters are never replaced. Default: 600,000.
   */
  readonly replaceVoterAfterMs?: number | undefined;
  /**
   * How many voters the cluster should have, 1 to 31. If there are fewer, members with a state
   * directory become voters. Default: as many as the cluster was created with, or 3 if
   * `bellwether init` has created it. Without this option, named voters that an operator has
   * reduced to an odd number stay that few, unless they come from `init` or `voters force`. A
   * removed voter gets no vote again until you add it or empty its state directory.
   */
  readonly votersWanted?: number | undefined;
  /**
   * Makes this node one of identical replicas that come and go, in place of `voters` and `stateDir`.
   * So many must meet before they begin a cluster, 1 to 64: give the fewest that you ever start
   * with. Each start gets a name of its own, and the votes follow the replicas.
   *
   * This is safe only while `seeds` list every running replica, also one that is starting, stopping
   * or cut off. Otherwise `minReplicas` new replicas that reach none of the running ones begin a
   * second cluster, with leaders of its own. Fixed voters need no such condition.
   */
  readonly minReplicas?: number | undefined;
  /**
   * With `minReplicas`: you vouch that `seeds` always list every running replica. The replicas then
   * also recover by themselves when most voters have crashed. Default: false.
   */
  readonly seedsListAll?: boolean | undefined;
  /**
   * With `minReplicas`: how old an answer for `seeds` can be, through all caches. Replicas wait that
   * long before they begin a cluster. Default: 35,000, or 0 if all seeds are numeric or in the hosts
   * file.
   */
  readonly seedsCacheMs?: number | undefined;
  /**
   * - `candidate` (default): this node can lead, and votes if it is a voter.
   * - `witness`: it votes and never leads.
   * - `observer`: it does neither.
   * - `member`: an observer that needs no voters, for a fleet that uses only members, tags, notices
   *   and `perPartition`. It is ready once it has started.
   */
  readonly role?: Role | undefined;
  /** Sets all times at once. Default: `lan`. */
  readonly preset?: PresetName | undefined;
  /**
   * Texts that every member sees, by key. All tags together may have 512 bytes. Keys that begin
   * with `~` or `leader:` are reserved for the node itself.
   */
  readonly tags?: Tags | undefined;
  /**
   * −1,000 to 1,000. The candidate with the highest priority becomes the next leader. Default: 0.
   */
  readonly priority?: number | undefined;
  /**
   * How long a lease lasts, 100 to 300,000. When a leader fails, the next one can lead only after
   * this lease has ended. Each node has its own, up to the voters' `maxLeaseMs`. The other times of
   * the election change in proportion, unless you set them. Default: from the preset.
   */
  readonly leaseMs?: number | undefined;
  /**
   * How often a lease is renewed. It must be at most a third of `leaseMs`, less a share for clock
   * drift. Default: from the preset, in proportion to `leaseMs`.
   */
  readonly renewMs?: number | undefined;
  /**
   * How long before the end of its lease a leader is told to stop. Default: from the preset, in
   * proportion to `leaseMs`.
   */
  readonly stopBeforeMs?: number | undefined;
  /**
   * How much too fast or too slow a clock may run, in parts per million. Must be the same on every
   * node. Default: from the preset.
   */
  readonly driftPpm?: number | undefined;
  /**
   * How long a leader that steps down may take to end its job. Its lease is renewed meanwhile, and
   * then ends even if the job still runs. By default, the lease lasts until the job ends. Only after
   * ill health, `resign` or `handover` it ends after five times `leaseMs`, but at most 10,000.
   * If you set it, `close` tells all work to stop at once, and waits only for this time.
   */
  readonly drainTimeoutMs?: number | undefined;
  /**
   * Releases the leases however the process ends, even by `kill -9` and while jobs run. A small
   * companion process does this. Use it only if nothing that a job starts outlives the process.
   *
   * SIGKILL may hit the companion too, as under systemd with `KillMode=mixed`. The restarted
   * process then releases the leases, so a short `RestartSec` shortens the failover. That works
   * only on Linux, and only if the other voters are a quorum. Both processes need this option and
   * the same `stateDir`, PID namespace, address and port, with no reboot between them.
   *
   * Never give the clone of a running virtual machine the address of the original.
   *
   * Default: false. Leases are then released only if the process ends by an exception or
   * `process.exit`, and no job runs under them. Otherwise they run out.
   */
  readonly releaseOnExit?: boolean | undefined;
  /**
   * How long the voters elect no other node after `releaseOnExit` has released a lease, so that
   * requests that are still on their way can arrive. Set it to 0 if all resources check the term.
   * At most `leaseMs`. Default: `stopBeforeMs`.
   */
  readonly crashDrainMs?: number | undefined;
  /**
   * What to do if a lease has ended while the event loop was blocked, or while its job still runs.
   * `report` (default) only reports it. With `exit`, a separate thread kills the process with
   * SIGKILL, or with SIGTRAP if it is process 1. Work under a lease from `campaign`, `tryAcquire` or
   * `acquireSlot` counts as running until you call `release()`.
   */
  readonly onOverrun?: 'report' | 'exit' | undefined;
  /**
   * For how long the event loop may be blocked, 100 to 86,400,000. The node runs in a worker thread,
   * and keeps its leases, its vote and its membership during such a block. After a longer one all
   * its leases run out. `false` turns the thread off, so a block near `leaseMs` costs the leases.
   *
   * By default, a node that can lead has the thread. A lock or a scheduled run then keeps its lease
   * through any block, and other work for 60,000, or 2,000 with the preset `fast`. With
   * `onOverrun: 'exit'`, the default is `false`, or 2,000 with `fast`.
   *
   * Events reach you after a block, in order, and `members`, `state` and `leader()` change only with
   * them. Beyond about 10,000, they are dropped, except for `lost`, `voters` and `closed`.
   *
   * If the thread dies, all signals abort and the node closes. The thread gets neither the flags of
   * the process nor `NODE_OPTIONS`, and sees no mock of `node:dgram`, `node:dns` or `node:fs`.
   */
  readonly maxBlockMs?: number | false | undefined;
  /**
   * The longest lease that this node grants as a voter, up to 300,000. A node with a longer
   * `leaseMs` does not get its vote. The voter waits this long at its first start, after a crash,
   * and between the steps of a change of the voters. Default, and at least: its own `leaseMs`.
   */
  readonly maxLeaseMs?: number | undefined;
  /** The time between two probes of other members. Default: from the preset. */
  readonly probePeriodMs?: number | undefined;
  /**
   * A member that is silent for less than this is never declared failed. A partition is known
   * after about three times as long. Default: from the preset.
   */
  readonly pauseToleranceMs?: number | undefined;
  /** The largest UDP payload that this node sends, in bytes: 1,100 to 2,048. Default: 1,232. */
  readonly packetBudgetBytes?: number | undefined;
  /** The size of the UDP receive buffer to ask the system for, in bytes. Default: 2 MiB. */
  readonly receiveBufferBytes?: number | undefined;
  /**
   * A file with the keys that all nodes share, one on each line, as `bellwether keygen` prints
   * them. Only nodes with such a key can read or send datagrams of this cluster. The first key
   * encrypts, and all of them can decrypt. The file is read again every 5 s. Default: the file in
   * the environment variable `BELLWETHER_KEY_FILE`, or the keys in `BELLWETHER_KEY`, or on loopback
   * a private key of the user's, which is made at its first use.
   */
  readonly keyFile?: string | undefined;
  /** The keys themselves, instead of a file: 1 to 4 keys of 32 bytes each. */
  readonly keys?: readonly Uint8Array[] | undefined;
  /**
   * Lets a node run without any key, even the private one of loopback, or use a key file that all
   * users can read. Whoever reaches the port, or reads that file, then controls the cluster.
   * Default: the environment variable `BELLWETHER_INSECURE`, or false.
   */
  readonly insecure?: boolean | undefined;
  /**
   * Steps on the way from a cluster without a key to one with a key: first `accept` (send plain
   * datagrams, accept both kinds), then `send` (send encrypted ones, accept both kinds), then
   * `require` (default: encrypted ones only).
   */
  readonly sealing?: Sealing | undefined;
  /**
   * `console` for plain lines, or an object with `debug`, `info`, `warn` and `error`. Winston,
   * log4js, consola and loglevel get the text first; any other logger is called like pino. A logger
   * that throws loses its line and does no other harm.
   *
   * Default: errors, mistakes, and why the node cannot do its work go to standard error.
   */
  readonly logger?: Logger | undefined;
  /** Closes the node when it aborts. It also ends a wait for the state directory. */
  readonly signal?: AbortSignal | undefined;
}

/** What only a node with `minReplicas` has. */
export interface ReplicaSettings {
  readonly min: number;
  readonly seedsListAll: boolean;
  /** By default, this depends on where an answer comes from. */
  readonly seedsCacheMs?: number | undefined;
  readonly votersWanted: number;
  /** Stands for the names among the seeds, which tell one application from another. */
  readonly application: string;
}

/** The checked options, with all defaults. A node is built from them. */
export interface NodeSettings extends BlockLimits {
  readonly name: string;
  readonly cluster: string;
  /** See `machineId`. A simulated node has none, unless the options name its machine. */
  readonly machine?: number | undefined;
  readonly bind: Address;
  /**
   * An address, or the name of an interface or host with or without a port. Null: the bound
   * address, or another one of this host if that is a wildcard.
   */
  readonly advertise: string | null;
  /** The interface of link-local addresses, if the options name one. */
  readonly zone?: string | null;
  readonly tags: Tags;
  readonly priority: number;
  readonly role: Role;
  readonly receiveBufferBytes: number | null;
  /** 0: voters are never replaced. */
  readonly replaceVoterAfterMs: number;
  /**
   * The number of voters up to which the cluster adds more by itself. Null: as many as it was
   * created with.
   */
  readonly votersWanted: number | null;
  readonly replicas?: ReplicaSettings | undefined;
  readonly releaseOnExit?: boolean | undefined;
  /** As a voter, it would forget saved values at a restart, and its user has not accepted that. */
  readonly isLossy?: boolean;
  /** The end of the message of a run's timeout, where the time is not real. */
  readonly timeoutAdvice?: string;
  /** Only for a sibling: the settings of the node that has the machine's port. */
  readonly machineNode?: NodeSettings;
  readonly membership: MembershipConfig;
  readonly election: ElectionConfig;
}

/**
 * Returns the times of the election: those in the options, and for the others those of the preset,
 * in proportion to `leaseMs`.
 */
export function electionTimes(options: NodeOptions): Pick<
  Preset,
  'leaseMs' | 'renewMs' | 'stopBeforeMs' | 'driftPpm'
> & {
  drainTimeoutMs: number;
} {
  const preset = PRESETS[options.preset ?? 'lan'];
  const leaseMs = options.leaseMs ?? preset.leaseMs;
  const scaled = (ms: number): number => Math.max(1, Math.round((ms * leaseMs) / preset.leaseMs));
  return {
    leaseMs,
    renewMs: options.renewMs ?? scaled(preset.renewMs),
    stopBeforeMs: options.stopBeforeMs ?? scaled(preset.stopBeforeMs),
    driftPpm: options.driftPpm ?? preset.driftPpm,
    drainTimeoutMs: options.drainTimeoutMs ?? Math.min(DRAIN_MS, 5 * leaseMs),
  };
}

/**
 * Returns how long a leader may rely on a lease: k·T with k = (1 − ρ)/(1 + ρ), because the leader's
 * clock may be slow and the voter's clock fast.
 */
export function leaseWorthMs(leaseMs: number, driftPpm: number): number {
  return (leaseMs * (1_000_000 - driftPpm)) / (1_000_000 + driftPpm);
}

/**
 * Returns the longest pause, of its process or of the network, that a leader always survives. The
 * worst time for one to begin is just before a renewal.
 */
export function survivedPauseMs(options: NodeOptions): number {
  const { leaseMs, renewMs, stopBeforeMs, driftPpm } = electionTimes(options);
  const reliedOnMs = leaseWorthMs(leaseMs, driftPpm) - LEADER_CLOCK_LAG_US / 1_000;
  return Math.floor(reliedOnMs - stopBeforeMs - renewMs);
}

/** Each start of a replica has another name, so those that have gone are forgotten sooner. */
const REPLICA_RETENTION_MS = 600_000;

function replicaSettingsOf(options: NodeOptions): ReplicaSettings | undefined {
  const { minReplicas, seedsListAll = false, seedsCacheMs, votersWanted = 3, seeds = [] } = options;
  if (minReplicas === undefined) return undefined;
  const names = seeds
    .map((seed) => withDefaultPort(seed).toLowerCase())
    .filter((seed) => parseAddress(splitZone(seed).text) === null);
  const application = shortHash(names.sort().join());
  return { min: minReplicas, seedsListAll, seedsCacheMs, votersWanted, application };
}

/**
 * @param options Must have been checked.
 * @param hostName The default for the node's name.
 */
export function settingsOf(
  options: NodeOptions,
  hostName: string,
  bind: Address,
  advertise: string | null,
): NodeSettings {
  const preset = PRESETS[options.preset ?? 'lan'];
  const times = electionTimes(options);
  const cluster = options.cluster ?? 'default';
  const replicas = replicaSettingsOf(options);
  const packetBudget = options.packetBudgetBytes ?? PACKET_BUDGET_BYTES;
  const probePeriodMs = options.probePeriodMs ?? preset.probePeriodMs;
  return {
    name: options.name ?? hostName,
    cluster,
    machine: options.machine === undefined ? undefined : machineId(options.machine, 'named'),
    bind,
    advertise,
    tags: { ...options.tags },
    priority: options.priority ?? 0,
    role: options.role ?? 'candidate',
    receiveBufferBytes: options.receiveBufferBytes ?? null,
    replaceVoterAfterMs: options.replaceVoterAfterMs ?? 600_000,
    votersWanted: options.votersWanted ?? null,
    replicas,
    ...blockLimitsOf(options, preset, times),
    releaseOnExit: options.releaseOnExit,
    membership: {
      probePeriodUs: us(probePeriodMs),
      directTimeoutMinUs: us(preset.directTimeoutMs[0]),
      directTimeoutMaxUs: us(preset.directTimeoutMs[1]),
      indirectProbes: 3,
      pauseToleranceUs: us(options.pauseToleranceMs ?? preset.pauseToleranceMs),
      suspicionCeiling: preset.suspicionCeiling,
      gossipTickUs: us(preset.gossipTickMs),
      gossipFanout: preset.gossipFanout,
      // If a node probes less often, it should send less in general.
      safetyNetUs: us(preset.safetyNetMs * Math.max(1, probePeriodMs / preset.probePeriodMs)),
      retentionUs: us(replicas === undefined ? preset.retentionMs : REPLICA_RETENTION_MS),
      packetBudget,
      membersMax: 4_096,
    },
    election: {
      founded: options.voters === undefined ? null : namedVoters(options.voters),
      // A replica's name ends with its process, so its memory is as good as a disk.
      isDurable: options.stateDir !== undefined || replicas !== undefined,
      isReplica: replicas !== undefined,
      ...(options.role === 'member' && { neverVotes: true }),
      persistent: null,
      shutdown: null,
      leaseUs: us(times.leaseMs),
      renewUs: us(times.renewMs),
      driftPpm: times.driftPpm,
      stopBeforeUs: us(times.stopBeforeMs),
      maxLeaseUs: us(options.maxLeaseMs ?? 0),
      drainTimeoutUs: us(times.drainTimeoutMs),
      waitsForJobs: options.drainTimeoutMs === undefined && options.onOverrun !== 'exit',
      ...(options.drainTimeoutMs === undefined && { graceUs: us(GRACE_MS) }),
      packetBudget,
    },
  };
}
