import { type Command, Option } from 'commander';
import { flagWith } from '../../src/common/shell.ts';

export interface VisitFlags {
  readonly join?: readonly string[];
  readonly discover?: true;
  readonly keyFile?: string;
  readonly cluster?: string;
  readonly bind?: string;
}

export const wantsVisit = ({ join, discover }: VisitFlags): boolean =>
  join !== undefined || discover !== undefined;

/** The start of a quoted command that can join too. */
const JOINING_COMMAND = /`bellwether (?:status|history|schedule \w+)/g;

/** Adds this visit's flags to the commands that a text advises, because no agent may run here. */
export function withVisitFlags(text: string, flags: VisitFlags): string {
  const { join = [], discover, keyFile, cluster, bind } = flags;
  const words = [
    ...join.map((seed) => flagWith('--join', seed)),
    ...(discover ? ['--discover'] : []),
    ...(keyFile ? [flagWith('--key-file', keyFile)] : []),
    ...(cluster ? [flagWith('--cluster', cluster)] : []),
    ...(bind ? [flagWith('--bind', bind)] : []),
  ];
  return text.replace(JOINING_COMMAND, (start) => [start, ...words].join(' '));
}

/** The flags with which a command joins the cluster itself, and needs no agent. */
export function addVisitOptions(command: Command): Command {
  const joining = (flags: string, about: string): Option =>
    new Option(flags, about).conflicts(['name', 'socket', 'http']);
  return command
    .addOption(
      joining(
        '--join <HOST[:PORT]>',
        'ask no agent, but join through this member; repeatable',
      ).argParser((seed, earlier?: readonly string[]) => [...(earlier ?? []), seed]),
    )
    .addOption(joining('--discover', 'ask no agent, but join a cluster found by multicast DNS'))
    .addOption(
      new Option('--key-file <FILE>', 'to join: the key file; or set BELLWETHER_KEY').env(
        'BELLWETHER_KEY_FILE',
      ),
    )
    .addOption(
      new Option('--cluster <NAME>', 'to join: the name of the cluster, if it has one').env(
        'BELLWETHER_CLUSTER',
      ),
    )
    .option('--bind <HOST:PORT>', 'to join: where to listen (default: a free port)');
}
