import { execFile, execFileSync } from 'node:child_process';
import { promisify } from 'node:util';
import { type Host, Lan } from '../../test/support/hosts.ts';
import { refuse } from './arguments.ts';
import { atExit } from './scratch.ts';

export type { Host };

const run = promisify(execFile);

/** Hosts n1, n2, … on a switch of their own. Nothing that they send leaves it. */
export class Network {
  readonly hosts: readonly Host[];
  readonly lan: Lan;
  readonly #switch: string;

  constructor(size: number) {
    if (process.getuid?.() !== 0) refuse('This suite makes network namespaces, which needs root.');
    const lan = new Lan();
    atExit(() => lan.remove());
    this.hosts = Array.from({ length: size }, (_, i) => lan.host(`n${i + 1}`, i + 1));
    this.lan = lan;
    this.#switch = lan.switchNamespace;
  }

  /**
   * Tells each host the hardware addresses of all. Otherwise the switch copies each pair's ARP
   * request to every host, on the cores of the members: over a million frames among 140 hosts.
   */
  fillNeighbourTables(): void {
    const macOf = (i: number): string => `02:00:00:00:00:${i.toString(16)}`;
    const entries = this.hosts.map(
      ({ address }, i) =>
        `neighbour replace ${address} lladdr ${macOf(i)} dev eth0 nud permanent\n`,
    );
    for (const [i, { namespace }] of this.hosts.entries()) {
      const input = `link set eth0 address ${macOf(i)}\n${entries.join('')}`;
      execFileSync('ip', ['-n', namespace, '-batch', '-'], { input });
    }
  }

  /** The host keeps its carrier, as in a partition. With a pulled cable, it would know at once. */
  async cut({ name }: Host): Promise<void> {
    await run('ip', ['-n', this.#switch, 'link', 'set', 'dev', name, 'nomaster']);
  }

  async heal({ name }: Host): Promise<void> {
    await run('ip', ['-n', this.#switch, 'link', 'set', 'dev', name, 'master', 'lan']);
  }

  /** Cuts these hosts off from all others at one moment. An empty list ends the partition. */
  async split(side: readonly Host[]): Promise<void> {
    const ports = `{ ${side.map(({ name }) => `"${name}"`).join(', ')} }`;
    const drops = [
      `add rule bridge split forward iifname ${ports} oifname != ${ports} drop`,
      `add rule bridge split forward iifname != ${ports} oifname ${ports} drop`,
    ];
    const rules = [
      'add table bridge split',
      'flush table bridge split',
      'add chain bridge split forward { type filter hook forward priority 0; }',
      ...(side.length === 0 ? [] : drops),
    ];
    await run('ip', ['netns', 'exec', this.#switch, 'nft', rules.join('; ')]);
  }

  /** From now on the switch drops this share of IP packets, each copy of a broadcast on its own. */
  async lose(percent: number): Promise<void> {
    const rules = [
      'add table bridge loss',
      'flush table bridge loss',
      'add chain bridge loss forward { type filter hook forward priority 0; }',
      `add rule bridge loss forward ether type ip numgen random mod 100 < ${percent} drop`,
    ];
    await run('ip', ['netns', 'exec', this.#switch, 'nft', rules.join('; ')]);
  }
}
