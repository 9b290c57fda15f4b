import { readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ROOT, filesBelow } from './source.ts';

export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** Every page of the manual, as a path from the root. */
export const PAGES = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'CHANGELOG.md',
  ...readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];

export interface Block {
  readonly page: string;
  readonly line: number;
  readonly language: string;
  /** What follows the language: `run`, a file name, or nothing. */
  readonly label: string;
  readonly text: string;
  /** The `text output` block that follows at once. */
  readonly output: string | undefined;
}

const FENCE = /^```(\w+) ?(.*)\n([\s\S]*?)^```$(?:\s*```text output\n([\s\S]*?)```)?/gm;

/** The sources whose comments have an `@example`, which is checked like those of the manual. */
export const WITH_EXAMPLES = filesBelow('src').filter((path) => read(path).includes('@example'));

const PRINTED: readonly Block[] = [...PAGES, ...WITH_EXAMPLES].flatMap((page) => {
  const source = page.endsWith('.ts') ? read(page).replace(/^ +\* ?/gm, '') : read(page);
  return [...source.matchAll(FENCE)].map(
    ({ 1: language, 2: label, 3: text, 4: output, index }) => ({
      page,
      line: source.slice(0, index).split('\n').length,
      language: language!,
      label: label!,
      text: text!,
      output,
    }),
  );
});

const FENCING = 'docs/guides/fencing.md';

/** The recipes that the guide to fencing links to. Each counts as a block under its file's name. */
const LINKED: readonly Block[] = [
  ...read(FENCING).matchAll(/\]\(([./]+examples\/fencing\/[\w.-]+)\)/g),
].map(({ 1: path, index, input }) => ({
  page: FENCING,
  line: input.slice(0, index).split('\n').length,
  language: path!.endsWith('.sql') ? 'sql' : 'js',
  label: basename(path!),
  text: read(join(dirname(FENCING), path!)),
  output: undefined,
}));

export const BLOCKS: readonly Block[] = [...PRINTED, ...LINKED];

/** The blocks that a reader pastes at a prompt. One that begins with `#!` is a file. */
export const PASTED = BLOCKS.filter(
  ({ language, text }) => language === 'sh' && !text.startsWith('#!'),
);

export const SCRIPTS = BLOCKS.filter(({ language }) => ['js', 'ts'].includes(language));

/** The one script of a guide that has `mark` in its text. */
export function scriptOf(guide: string, mark: string): string {
  const found = SCRIPTS.filter(
    ({ page, text }) => page === `docs/guides/${guide}.md` && text.includes(mark),
  );
  if (found.length !== 1) throw new Error(`${guide} has ${found.length} scripts with "${mark}"`);
  return found[0]!.text;
}

/** The application's own asynchronous functions, which examples may call without defining them. */
export const APPLICATION = [
  'captureException',
  'consume',
  'control',
  'flush',
  'importAll',
  'migrate',
  'poll',
  'read',
  'sendInvoices',
  'sendReports',
  'serve',
  'warmCache',
  'writeSheetSync',
];

/** The lines of the output that each section of a guide shows, by the section's heading. */
export const outputsOf = (guide: string): Record<string, string[]> =>
  Object.fromEntries(
    read(`docs/guides/${guide}.md`)
      .split(/^#+ /m)
      .map((section) => /^(.+)[^]*?```(?:text|console)\n([^]*?)\n```/.exec(section))
      .filter((match) => match !== null)
      .map(([, heading, text]) => [heading, text!.split('\n')]),
  );
