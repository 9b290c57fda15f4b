import type { EventEmitter } from 'node:events';
import { type Command, Help, Option } from 'commander';
import { FOR_CONTRIBUTORS, type HelpPage, PAGES } from './pages.ts';

const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;

/**
 * Gives a command and all below it a `--help` that fits one screen, and `--help-all`. Rare flags are
 * not marked as hidden, because commander would then not suggest them after a typo.
 *
 * @param words The words that the user has typed.
 */
export function addHelp(command: Command, words: readonly string[]): void {
  let isFull = false;
  command.configureHelp({
    subcommandTerm: (sub) => sub.name(),
    formatHelp: (_, help) => format(command, help, isFull),
  });
  // A parent takes its flags from anywhere in the line, so it would answer for its subcommand.
  if (!command.commands.some((sub) => words.includes(sub.name())))
    command
      .addOption(new Option('--help-all', 'display help with all flags and details'))
      .on('option:help-all', () => {
        isFull = true;
        command.help();
      });
  for (const sub of command.commands) addHelp(sub, words);
}

/** Answers `help WORDS`, unless they name no command. Commander would read only the first word. */
export function showHelp(program: Command, words: readonly string[], isFull: boolean): void {
  let command = program;
  for (const word of words)
    command = command.commands.find((sub) => sub.name() === word) ?? command;
  if (command === program) return;
  if (isFull) (command as Command & EventEmitter).emit('option:help-all');
  command.help();
}

function format(command: Command, help: Help, isFull: boolean): string {
  const path = pathOf(command);
  const page = PAGES[path]!;
  if (!isFull) {
    const options = commonOptions(help.visibleOptions(command), page);
    help.visibleOptions = () => options;
    // This leaves out `help`, which commander adds by itself.
    const commands = help
      .visibleCommands(command)
      .filter((sub) => command.commands.includes(sub) && sub.helpGroup() !== FOR_CONTRIBUTORS);
    help.visibleCommands = () => commands;
  }
  const standard = Help.prototype.formatHelp.call(help, command, help);
  const [usage, about, ...lists] = standard.trimEnd().split('\n\n');
  const examples = `Examples:\n${page.examples.join('\n').replace(/^/gm, '  ')}`;
  const more =
    command.commands.length > 0
      ? `More: ${path} COMMAND --help, or ${path} --help-all`
      : `All flags and details: ${path} --help-all`;
  const hasMore =
    page.details !== undefined ||
    page.common !== undefined ||
    command.options.some(({ helpGroupHeading }) => helpGroupHeading !== undefined);
  const paragraphs = [
    ...(page.notes ?? []),
    ...(isFull ? (page.details ?? []) : hasMore ? [more] : []),
  ].map((text) => help.boxWrap(text, help.helpWidth ?? 80));
  // With empty lines between their groups, the commands would not fit one screen.
  const blocks = [...lists, ...paragraphs].join(command.parent === null && !isFull ? '\n' : '\n\n');
  return `${[usage, about, examples, blocks].join('\n\n')}\n`;
}

function commonOptions(options: readonly Option[], { common }: HelpPage): Option[] {
  if (common === undefined)
    return options.filter((one) => one.helpGroupHeading === undefined && one.long !== '--help-all');
  return Object.entries(common).map(
    ([flag, text]) => new Option(options.find(({ long }) => long === flag)!.flags, text),
  );
}
