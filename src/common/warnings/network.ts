import { OLD_PEER_ADVICE } from '../text/voter-text.ts';
import { age, duration } from '../text/words.ts';
import { OLDEST_PEER } from '../version.ts';
import { adviceOnPreset, EACH_MINUTE, type Fitting, warning } from './kind.ts';

const NETLINK = 'To list the interfaces, a unit needs AF_NETLINK in RestrictAddressFamilies';

/** Network */
export const NETWORK = {
  /** [No seed has answered](../guides/troubleshooting.md#a-node-finds-nobody) for 5 s. */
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
  /** Multicast discovery has failed. If `step` is `join`, check `net.ipv4.igmp_max_memberships`. */
  'discovery-unavailable': warning<{ step: string; error: string }>({
    message: ({ step, error }) => {
      if (step === 'join')
        return `others are not heard on some local networks, because multicast DNS cannot be joined there (${error}); name them as seeds, or advertise one interface`;
      const fact = 'others cannot be found on the local network, because';
      if (step === 'list') return `${fact} ${error}; name them as seeds. ${NETLINK}`;
      return step === 'send'
        ? `${fact} multicast DNS cannot be sent on any interface (${error}); name them as seeds, or check the firewall`
        : `${fact} the port of multicast DNS cannot be opened (${error}); name them as seeds, or let the program that holds it share it`;
    },
    repeat: 'until-cleared',
    per: ['step'],
  }),
  /** The interface or host name in `advertise` has no usable address yet. */
  'interface-not-ready': warning<{ interface: string; advertised: string; interfaces: string }>({
    message: ({ interface: name, advertised, interfaces }) =>
      `the interface ${name} has no address, and no host of that name has a usable one, so others are told ${advertised}; interfaces with an address: ${interfaces === '' ? `none. ${NETLINK}` : interfaces}`,
    advice: 'check the name of the interface or host in `advertise`',
    repeat: 'until-cleared',
  }),
  /** A member answers at another address than it advertises. */
  'address-mismatch': warning<{ member: string; claimed: string; reached: string }>({
    message: ({ member, claimed, reached }) =>
      `${member} tells others the address ${claimed}, but is reached at ${reached}; correct the address that it advertises`,
  }),
  /** A member answers others, but its link to this node is broken in one direction or both. */
  'one-way-link': warning<{ member: string; address: string; broken: string; probes: number }>({
    message: ({ member, address, broken }) =>
      `${member} at ${address} answers other members, but no datagrams get through ${broken}`,
    advice: 'look for a firewall between the two machines',
  }),
  /**
   * A path [drops large datagrams](../guides/networking.md#firewalls-and-mtu) and carries small
   * ones, so elections and saves can stall.
   */
  'large-datagrams-lost': warning<{
    member: string;
    peer: string;
    lostBytes: number;
    budgetBytes: number;
  }>({
    message: ({ member, peer, lostBytes, budgetBytes }) =>
      `datagrams of ${lostBytes} bytes from ${member} do not reach ${peer}, but small ones do; ${budgetBytes === 0 ? '' : `set packetBudgetBytes (--packet-budget-bytes) to ${budgetBytes} on all nodes, or `}lower the MTU of both hosts' interfaces to that of the path, and let IP fragments pass`,
    lasts: 'while-true',
    repeat: EACH_MINUTE,
    stderr: 'each-minute',
  }),
  /** The operating system has refused to send datagrams for 2 s, with `EPERM` or `EACCES`. */
  'send-forbidden': warning<{ to: string; error: string }>({
    message: ({ to, error }) =>
      `this host's firewall or security policy forbids sending to ${to} (${error}); allow outgoing UDP to all nodes`,
    repeat: EACH_MINUTE,
    stderr: 'each-minute',
  }),
  /** A cluster with another name sends to this node. */
  'foreign-cluster': warning<{ from: string }>({
    message: ({ from }) =>
      `${from} sends datagrams of another cluster; check the seeds there and here`,
    repeat: EACH_MINUTE,
  }),
  /** A node runs a release that is [too old](guarantees.md#earlier-releases) to work beside this one. */
  'other-version': warning<{ from: string }>({
    message: ({ from }) =>
      `${from} runs a release of Bellwether that cannot work beside this one, so the two do not vote for each other; this node needs peers of ${OLDEST_PEER} or later`,
    advice: OLD_PEER_ADVICE,
    repeat: EACH_MINUTE,
    stderr: 'each-minute',
  }),
  /**
   * Another process uses this node's name. In the library, this is an [event](library.md#events) of
   * its own.
   */
  'name-conflict': warning<{ rival: string; gaveUp: boolean }>({
    message: ({ rival, gaveUp }) =>
      `another process at ${rival} has the same name as this node${gaveUp ? ', so this node has left the cluster' : ''}; give each node a name of its own`,
  }),
  /**
   * A member has failed three times within ten minutes, or has left five times soon after its
   * start.
   */
  'member-flapping': warning<{
    member: string;
    times: number;
    withinMs: number;
    distribution?: string;
    item?: string;
  }>({
    message: ({ member, times, withinMs, distribution, item }) =>
      `${member} has failed or restarted ${times} times within ${age(withinMs)}${item === undefined ? '' : `; the item ${JSON.stringify(item)} of '${distribution}' may be the cause`}`,
    advice:
      "read its log, and check its network, power and load; if all members are named, check this node's",
    repeat: EACH_MINUTE,
    per: ['member', 'item'],
  }),
  /** The voters answer so slowly that one lost datagram can cost a lease. */
  'slow-network': warning<{ rttMs: number; allowedMs: number } & Fitting>({
    message: ({ rttMs, allowedMs, ...fitting }) =>
      `a majority of the voters takes ${duration(rttMs)} to answer; above ${duration(allowedMs)} one lost packet can cost a leader its lease; ${adviceOnPreset(fitting)}`,
    repeat: EACH_MINUTE,
    figure: 'rttMs',
  }),
};
