import { PAGES } from '../../cli/help/pages.ts';
import { VERSION } from '../../src/common/version.ts';

const FILES = {
  '/etc/bellwether/agent.env': 'The settings of bellwether.service, as variables.',
  '/etc/bellwether/cluster.key': 'The key that all machines share.',
  '/etc/bellwether/exec/NAME.env': 'COMMAND and the settings of bellwether-exec@NAME.service.',
  '/etc/bellwether/USER.cron': 'The crontab that bellwether-crontab@USER.service runs.',
  '/etc/bellwether/USER.cron.env': 'The settings of that unit, if it has any.',
  '/var/lib/bellwether': "The agent's state. Never copy it, or restore it from a backup.",
  '/usr/share/doc/bellwether/examples': 'Sample settings.',
};

/** roff would print these as typographic signs, which a shell does not understand. */
const GLYPHS: Readonly<Record<string, string>> = {
  '\\': '\\e',
  '-': '\\-',
  "'": '\\(aq',
  '`': '\\(ga',
  '~': '\\(ti',
  '^': '\\(ha',
  '…': '...',
};

const unicode = (sign: string): string =>
  `\\[u${sign.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}]`;

const escaped = (text: string): string =>
  text
    .replace(/[-\\'`~^]|[^\n -~]/gu, (sign) => GLYPHS[sign] ?? unicode(sign))
    .replace(/^\./gm, '\\&.');

/** One paragraph of the help. man wraps it anew, unless it has commands. */
function paragraphOf(text: string): string[] {
  const [heading = '', ...lines] = text.split('\n');
  if (!heading.endsWith(':') || !lines[0]?.startsWith('  ')) return ['.PP', escaped(text)];
  const title = `.SS ${escaped(heading.slice(0, -1))}`;
  if (heading === 'Examples:')
    return [title, '.nf', ...lines.map((line) => escaped(line.slice(2))), '.fi'];
  const entries = lines.flatMap((line) => {
    if (line.startsWith('   ')) return escaped(line.trim());
    const [term, ...about] = line.trim().split(/ {2,}/).map(escaped);
    return ['.TP', `\\fB${term}\\fR`, ...about];
  });
  return [title, ...entries];
}

/** bellwether(1) in roff. @param print Returns what `bellwether` prints with these arguments. */
export function manPage(print: (args: readonly string[]) => string): string {
  const sections = Object.keys(PAGES).flatMap((path) => {
    const words = path.split(' ').slice(1);
    const help = print([...words, '--help-all']).trimEnd();
    const title = words.length === 0 ? 'DESCRIPTION' : escaped(path.toUpperCase());
    return [`.SH ${title}`, ...help.split('\n\n').flatMap(paragraphOf)];
  });
  return [
    `.TH BELLWETHER 1 "" "Bellwether ${VERSION}"`,
    '.nh',
    '.ad l',
    '.SH NAME',
    'bellwether \\- leader election without an external store',
    ...sections,
    '.SH FILES',
    ...Object.entries(FILES).flatMap(([path, about]) => ['.TP', `.I ${path}`, escaped(about)]),
    '',
  ].join('\n');
}
