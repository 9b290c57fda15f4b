import type { NodeOptions } from '../../../src/index.ts';
import type { MembershipSystem } from '../../adapters/system.ts';
import { program } from '../../support/program.ts';

const MEMBER = program(import.meta.resolve('./member.ts'));

export const bellwetherNotices: MembershipSystem = {
  title: 'Bellwether',
  settings: 'The defaults, with a key and three voters.',
  versions: () => ({}),
  member({ host, servers, keyFile, folder }) {
    const options: NodeOptions = {
      name: host.name,
      bind: `${host.address}:7946`,
      seeds: servers.map(({ address }) => address),
      voters: servers.map(({ name }) => name),
      keyFile,
      ...(servers.includes(host) && { stateDir: folder }),
    };
    return [process.execPath, MEMBER, JSON.stringify(options)];
  },
  read(line) {
    const [, state, member] = /^(alive|failed) (\S+)$/.exec(line) ?? [];
    return member === undefined ? null : { member, isAlive: state === 'alive' };
  },
};

/** The same system, with each line that its members print also passed to `onLine`. */
export const tapped = (
  system: MembershipSystem,
  onLine: (line: string) => void,
): MembershipSystem => ({
  ...system,
  read(line) {
    onLine(line);
    return system.read!(line);
  },
});
