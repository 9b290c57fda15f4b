import { type Command, Option } from 'commander';
import { flagWith } from '../../src/common/text/shell.ts';

export interface VisitFlags {
  readonly join?: readonly string[];
  readonly discover?: true;
  readonly keyFile?: string;
  readonly cluster?: string;
  readonly bind?: string;
}

export const wantsVisit = ({ join, discover }: VisitFlags): boolean =>
  join !== undefined || discover !== undefined;

export const bindOf = ({ bind }: VisitFlags): string => bind ?? ':0';

/** The start of a quoted command that can join too. */
const JOINING_COMMAND = /`bellwether (?:status|history|schedule \w+)/g;

function wordsOf({ join = [], discover, keyFile, cluster, bind }: VisitFlags): string {
  return [
    ...join.map((seed) => flagWith('--join', seed)),
    ...(discover ? ['--discover'] : []),
    ...(keyFile ? [flagWith('--key-file', keyFile)] : []),
    ...(cluster ? [flagWith('--cluster', cluster)] : []),
    ...(bind ? [flagWith('--bind', bind)] : []),
  ].join(' ');
}

/** Adds this visit's flags to the commands that a text advises, because no agent may run here. */
export const withVisitFlags = (text: string, flags: VisitFlags): string =>
  text.replace(JOINING_COMMAND, (start) => `${start} ${wordsOf(flags)}`);

/** The command `voters` has no `--join`, so advice to run it also says how to start an agent. */
export function withObserver(advice: string, flags: VisitFlags, voters: readonly string[]): string {
  if (!advice.includes('`bellwether voters ') || voters.length === 0) return advice;
  const command = [
    'bellwether agent --name console --role observer --state-dir console-state',
    flagWith('--voters', voters.join()),
    wordsOf({ ...flags, bind: bindOf(flags) }),
  ].join(' ');
  return `${advice}. If no agent runs here, first start one in another terminal: \`${command}\``;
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
