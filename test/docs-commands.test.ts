import { join } from 'node:path';
import { type Command, Help, type Option } from 'commander';
import { expect, it } from 'vitest';
import { COMMANDS, programFor } from '../cli/commands.ts';
import { PAGES } from '../cli/help/pages.ts';
import { read } from './support/manual.ts';
import { withSection } from './support/protocol-page.ts';
import { ROOT } from './support/source.ts';

const PAGE = 'docs/reference/command-line.md';
/** The other subcommands serve the work on Bellwether itself, and are only listed. */
const SIM_FOR_USERS = ['play', 'list', 'run', 'picture', 'sweep', 'swarm'];
const help = new Help();

const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
const code = (text: string): string => `\`${text}\``;
const purposeOf = (command: Command): string =>
  `${command.description().replace(/^./, (first) => first.toUpperCase())}.`;
const linkTo = (command: Command): string =>
  `[${code(command.name())}](#${pathOf(command).replaceAll(' ', '-')})`;

/** The help is plain text, so its flags, variables and cron expressions need marking as code. */
const marked = (text: string): string =>
  text.replace(/`[^`]*`|--[a-z][a-z-]*|BELLWETHER_\w*|'[\d *]+'/g, (found) =>
    found.startsWith('`') ? found : code(found),
  );

function table(head: string[], rows: string[][]): string {
  if (rows.length === 0) return '';
  const line = (cells: string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

/** Only deprecated flags have a heading of their own. */
const flagsOf = (command: Command): Option[] =>
  command.options.filter(
    ({ hidden, long, helpGroupHeading }) =>
      !hidden && long !== '--help-all' && helpGroupHeading === undefined,
  );
const rowOf = (flag: Option): string[] => [code(flag.flags), marked(help.optionDescription(flag))];

/** @param base A command whose flags this one shares. They are named, but not explained again. */
function sectionOf(command: Command, base?: Command): string {
  const { examples, notes = [], details = [] } = PAGES[pathOf(command)]!;
  const baseRows = base === undefined ? [] : flagsOf(base).map((flag) => rowOf(flag).join());
  const shared = flagsOf(command).filter((flag) => baseRows.includes(rowOf(flag).join()));
  const own = flagsOf(command).filter((flag) => !shared.includes(flag));
  const args = help
    .visibleArguments(command)
    .map((argument) => [code(argument.name()), marked(help.argumentDescription(argument))]);
  const hasSection = (sub: Command): boolean => SIM_FOR_USERS.includes(sub.name());
  return [
    `### ${pathOf(command)}`,
    purposeOf(command),
    `Usage: ${code(help.commandUsage(command))}`,
    ['```sh', ...examples, '```'].join('\n'),
    table([args.length > 0 ? 'Argument or flag' : 'Flag', 'Meaning'], [...args, ...own.map(rowOf)]),
    base &&
      `It also takes these flags of ${linkTo(base)}: ${shared.map(({ long }) => code(long!)).join(', ')}.`,
    ...[...notes, ...details].map(marked),
    table(
      ['Subcommand', 'Purpose'],
      command.commands.map((sub) => [
        hasSection(sub) ? linkTo(sub) : code(sub.name()),
        purposeOf(sub),
      ]),
    ),
    ...command.commands.filter(hasSection).map((sub) => sectionOf(sub)),
  ]
    .filter(Boolean)
    .join('\n\n');
}

const load = async (name: string): Promise<Command> =>
  (await programFor([name])).commands.find((command) => command.name() === name)!;

/** To update the page, run `npm run generate`. */
it(`${PAGE} describes every command as its help does`, async () => {
  const commands = await Promise.all(Object.keys(COMMANDS).map(load));
  const agent = await load('agent');
  const list = table(
    ['Task', 'Command', 'Purpose'],
    commands.map((command, i) => [
      command.helpGroup() === commands[i - 1]?.helpGroup()
        ? ''
        : command.helpGroup().replace(':', ''),
      linkTo(command),
      purposeOf(command),
    ]),
  );
  const sections = commands.map((command) =>
    sectionOf(command, command.name() === 'exec' ? agent : undefined),
  );
  const page = withSection(
    withSection(read(PAGE), 'list', list),
    'commands',
    sections.join('\n\n'),
  );
  await expect(page).toMatchFileSnapshot(join(ROOT, PAGE));
});
