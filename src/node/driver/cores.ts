import type { Address } from '../../common/address.ts';
import { createRandom } from '../../common/random.ts';
import { REPLICAS_FOUNDING } from '../../common/replicas.ts';
import type { Runtime } from '../../common/runtime.ts';
import type { StateChange } from '../../election/persistence.ts';
import { Election } from '../../election/election.ts';
import { describeFounding, isAsGiven } from '../../election/reconfiguration/configuration.ts';
import type { ElectionChange } from '../../election/host.ts';
import type { MembershipChange } from '../../membership/host.ts';
import { Membership } from '../../membership/membership.ts';
import type { NodeSettings } from '../options/options.ts';
import type { PartitionChange } from '../../election/per-partition/partition-claim.ts';
import { PartitionElection } from '../../election/per-partition/partition-election.ts';
import type { NodeTags } from './tags.ts';
import type { MessageTransport } from '../../transport/message-transport.ts';

/**
 * The protocols of one node: synchronous state machines that share its name, its clocks and its
 * socket.
 */
export interface Cores {
  readonly membership: Membership;
  readonly election: Election;
  readonly partition: PartitionElection;
}

/** The protocol cores call these inside their transitions to report what has changed. */
export interface CoreHandlers {
  onMembership(change: MembershipChange): void;
  onElection(change: ElectionChange): void;
  onNameChange(name: string): void;
  onPartition(change: PartitionChange): void;
  /** Begins a write to the state directory. */
  persist(change: StateChange): void;
  windowTo(peer: string, nowUs: number): number;
  hasBacklog(): boolean;
  isInDoubt(member: string): boolean;
}

/** @param address The address to which other nodes send. */
export function createCores(
  settings: NodeSettings,
  address: Address,
  wire: MessageTransport,
  runtime: Runtime,
  tags: NodeTags,
  handlers: CoreHandlers,
): Cores {
  const now = runtime.now();
  const self = { name: settings.name, boot: runtime.boot };
  const membership = new Membership(
    settings.membership,
    {
      ...self,
      incarnation: now.wallMs,
      address,
      isAddressFixed: settings.advertise !== null,
      tags: Object.freeze({ ...settings.tags, ...tags.keys }),
      machine: settings.machine,
      firstVoters:
        settings.replicas === undefined ? describeFounding(settings.election) : REPLICAS_FOUNDING,
    },
    runtime.random,
    {
      send: (to, message) => wire.send(message, to),
      probe: (to, message) => wire.probe(message, to),
      notify: (change) => handlers.onMembership(change),
      minRetryDelayUs: (member, nowUs): number => election.minRetryDelayUs(member, nowUs),
      isInDoubt: (member) => handlers.isInDoubt(member),
      hasFirstVoters: (): boolean => isAsGiven(election.configuration),
      hadBacklog: (voter, nowUs): boolean => election.hadBacklog(voter, nowUs),
      voters: (): readonly string[] => election.configuration.voters,
    },
    now.elapsedUs,
  );
  const election = new Election(
    { ...settings.election, tracksCatchUp: true },
    self,
    createRandom(runtime.random.u32()),
    {
      send: (to, packet) => wire.send(packet, to),
      persist: ({ fields, records }) => {
        // A node learns which cluster it belongs to when it joins, and must still know it after a
        // restart.
        const hasLearned = fields.founding === '' && fields.configuration?.cluster !== 0;
        const { founding } = membership;
        handlers.persist({ fields: hasLearned ? { ...fields, founding } : fields, records });
      },
      notify: (change) => handlers.onElection(change),
      onNameChange: (name) => handlers.onNameChange(name),
      founding: (): string => membership.founding,
      windowTo: (peer, nowUs) => handlers.windowTo(peer, nowUs),
      hasBacklog: () => handlers.hasBacklog(),
      slowdown: (): number => membership.slowdown,
      crowdDelayUs: (tripUs): number => membership.crowdDelayUs(tripUs),
    },
    now,
  );
  const partition = new PartitionElection(
    self,
    settings.election.renewUs,
    {
      members: membership.members,
      setPartition: (name, text) => {
        tags.setPartition(name, text);
        membership.setTags(tags.all, runtime.elapsedUs());
      },
      notify: (change) => handlers.onPartition(change),
    },
    now,
  );
  return { membership, election, partition };
}
