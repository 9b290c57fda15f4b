import { join } from 'node:path';
import { type Command, Help, type Option } from 'commander';
import { expect, it } from 'vitest';
import { COMMANDS, programFor } from '../cli/commands.ts';
import { PAGES } from '../cli/help/pages.ts';
import { read } from './support/manual.ts';
import { withSection } from './support/protocol-page.ts';
import { ROOT } from './support/source.ts';

const PAGE = 'docs/reference/command-line.md';
/** The commands that go into units and scripts. The page leaves the others' flags to the help. */
const WITH_SECTION = ['agent', 'exec', 'lock'];
/** How the notes of the help begin that this page, exec.md or http-api.md cover in more detail. */
const COVERED_NOTES = [
  'Flags can also',
  'Commands such as',
  'SIGTERM, SIGINT or SIGHUP',
  'With --http,',
  'Programs in any language',
  'Without --schedule,',
  'With --address,',
];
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
/** The page gives the rule for the names of variables once, so a row names only an exception. */
function rowOf(flag: Option): string[] {
  const variable = `env: BELLWETHER_${flag.name().toUpperCase().replaceAll('-', '_')}`;
  const text = help
    .optionDescription(flag)
    .replace(` (${variable})`, '')
    .replace(`, ${variable})`, ')');
  return [code(flag.flags), marked(text)];
}

/** @param base A command whose flags this one shares. They are not listed again. */
function sectionOf(command: Command, base?: Command): string {
  const { examples, notes = [], details = [] } = PAGES[pathOf(command)]!;
  const baseRows = base === undefined ? [] : flagsOf(base).map((flag) => rowOf(flag).join());
  const shared = flagsOf(command).filter((flag) => baseRows.includes(rowOf(flag).join()));
  const own = flagsOf(command).filter((flag) => !shared.includes(flag));
  const lacking = (base === undefined ? [] : flagsOf(base)).filter(
    ({ long }) => !flagsOf(command).some((flag) => flag.long === long),
  );
  const args = help
    .visibleArguments(command)
    .map((argument) => [code(argument.name()), marked(help.argumentDescription(argument))]);
  return [
    `### ${pathOf(command)}`,
    purposeOf(command),
    `Usage: ${code(help.commandUsage(command))}`,
    ['```sh', ...examples, '```'].join('\n'),
    table([args.length > 0 ? 'Argument or flag' : 'Flag', 'Meaning'], [...args, ...own.map(rowOf)]),
    base &&
      `It also takes the flags of ${linkTo(base)}, except ${lacking.map(({ long }) => code(long!)).join(', ')}.`,
    ...[...notes, ...details]
      .filter((note) => !COVERED_NOTES.some((start) => note.startsWith(start)))
      .map(marked),
  ]
    .filter(Boolean)
    .join('\n\n');
}

/** A row for the command and for each subcommand, if its help names exit codes. */
function exitCodeRows(command: Command): string[][] {
  const { notes = [], details = [] } = PAGES[pathOf(command)]!;
  const sentences = [
    ...[...notes, ...details].filter((note) => note.startsWith('Exit code ')),
    ...flagsOf(command)
      .filter(({ description }) => description.startsWith('exit '))
      .map(({ long, description }) => `With ${long}: ${description}.`),
  ];
  const text = marked(sentences.join(' ').replace(/exit (code|with) /gi, ''));
  const name = code(pathOf(command).replace('bellwether ', ''));
  return [...(text === '' ? [] : [[name, text]]), ...command.commands.flatMap(exitCodeRows)];
}

const hasSection = (command: Command): boolean => WITH_SECTION.includes(command.name());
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
      hasSection(command) ? linkTo(command) : code(command.name()),
      purposeOf(command),
    ]),
  );
  const sections = commands
    .filter(hasSection)
    .map((command) => sectionOf(command, command.name() === 'exec' ? agent : undefined));
  const exitCodes = table(['Command', 'Exit codes'], commands.flatMap(exitCodeRows));
  let page = withSection(read(PAGE), 'list', list);
  page = withSection(page, 'commands', sections.join('\n\n'));
  page = withSection(page, 'exit codes', exitCodes);
  await expect(page).toMatchFileSnapshot(join(ROOT, PAGE));
});
