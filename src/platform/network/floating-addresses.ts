import { readFileSync } from 'node:fs';
import net from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';
import { hostOf, parseAddress } from '../../common/address.ts';
import type { Member } from '../../common/member.ts';
import { SERVICES_TAG } from '../../common/tags/reserved-tags.ts';
import { servicesIn } from '../../common/tags/services-tag.ts';

/** IFA_F_DEPRECATED of Linux. */
const DEPRECATED = 0x20;
/** How many of this host's IPv4 addresses are remembered with their networks. */
const NETWORKS_MAX = 256;

const bitsOf = ({ cidr }: NetworkInterfaceInfo): number => Number(cidr?.split('/')[1] ?? 0);

/**
 * Recognises the addresses that move between machines, such as those of `exec --address`. The
 * members name theirs. The others are known by their form: a single IPv4 address inside a network
 * in which this host has or had another one, or a single IPv6 address that is deprecated.
 */
export class FloatingAddresses {
  readonly #readIPv6: () => string;
  /** By this host's address in them. An address may go for a while, as when DHCP starts anew. */
  readonly #networks = new Map<string, net.BlockList>();
  #named: ReadonlySet<string | null> = new Set();

  constructor(readIPv6 = readIPv6Table) {
    this.#readIPv6 = readIPv6;
  }

  noteMembers(members: readonly Pick<Member, 'tags'>[]): void {
    const services = members.flatMap(({ tags }) => servicesIn(tags[SERVICES_TAG]));
    this.#named = new Set(services.map(({ address }) => address));
  }

  isNamed(host: string): boolean {
    return this.#named.has(host);
  }

  /** @param infos The addresses of all interfaces. @returns Those that float. */
  among(infos: readonly NetworkInterfaceInfo[]): string[] {
    for (const info of infos) this.#noteNetwork(info);
    return infos.filter((info) => this.#floats(info)).map(({ address }) => address);
  }

  #noteNetwork(info: NetworkInterfaceInfo): void {
    if (info.family !== 'IPv4' || info.cidr === null || bitsOf(info) > 30) return;
    const network = new net.BlockList();
    network.addSubnet(info.address, bitsOf(info));
    this.#networks.delete(info.address);
    this.#networks.set(info.address, network);
    if (this.#networks.size > NETWORKS_MAX) this.#networks.delete([...this.#networks.keys()][0]!);
  }

  #floats(info: NetworkInterfaceInfo): boolean {
    const { address, family } = info;
    if (this.isNamed(address)) return true;
    if (family === 'IPv6')
      return bitsOf(info) === 128 && deprecatedIn(this.#readIPv6()).includes(address);
    if (bitsOf(info) <= 30 || this.#networks.has(address)) return false;
    return this.#networks.values().some((network) => network.check(address));
  }
}

function deprecatedIn(table: string): string[] {
  return [...table.matchAll(/^(\w{32}) \w+ \w+ \w+ (\w+)/gm)]
    .filter(([, , flags]) => (Number.parseInt(flags!, 16) & DEPRECATED) !== 0)
    .map(([, hex]) => hostOf(parseAddress(`[${hex!.match(/.{4}/g)!.join(':')}]:1`)!));
}

function readIPv6Table(): string {
  try {
    return readFileSync('/proc/net/if_inet6', 'latin1');
  } catch {
    return ''; // not Linux
  }
}
