import { spawn, spawnSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, RUN_VARIABLE, type Run } from './support/results.ts';
import { publishedSuites, writePage } from './page/write.ts';

// Each file in bench/suites is a suite. The first sentence of its first comment describes it.
const SUITES = join(ROOT, 'bench', 'suites');
const OWN_FLAGS = ['--save', '--no-build'];

const names = readdirSync(SUITES)
  .filter((file) => file.endsWith('.ts'))
  .map((file) => file.slice(0, -'.ts'.length));
const published = publishedSuites();
const saved = [...published, 'platforms'];

/** A published suite has the defaults. Others may run nodes without a key or a state directory. */
function waiversFor(suite: string): NodeJS.ProcessEnv {
  const value = published.includes(suite) ? undefined : 'true';
  return { BELLWETHER_INSECURE: value, BELLWETHER_VOLATILE: value };
}

function commentOf(suite: string): string {
  const source = readFileSync(join(SUITES, `${suite}.ts`), 'utf8');
  const comment = /^\/\*\*([\s\S]*?)\*\//m.exec(source)?.[1] ?? '';
  return comment.replace(/^ \* ?/gm, '').trim();
}

function usage(): string {
  const width = Math.max(...names.map((suite) => suite.length)) + 2;
  const summaryOf = (suite: string): string =>
    commentOf(suite)
      .replace(/\s+/g, ' ')
      .split(/(?<=\.) /)[0]!;
  return [
    'Usage: npm run bench -- NAME [ARGUMENTS] [--help] [--save] [--no-build]',
    '',
    ...names.map((suite) => `  ${suite.padEnd(width)}${summaryOf(suite)}`),
    '',
    '--save writes the tables to bench/results, and generates docs/benchmarks.md from them.',
    `It is for these suites: ${saved.join(', ')}.`,
    'npm run bench -- page only generates that page.',
  ].join('\n');
}

function run(suite: string, args: readonly string[]): void {
  // Suites start the package as it is shipped, so an old build would be measured otherwise.
  if (!args.includes('--no-build')) {
    const { status } = spawnSync('npm', ['run', '--silent', 'build'], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    if (status !== 0) process.exit(1);
  }
  const suiteArgs = args.filter((argument) => !OWN_FLAGS.includes(argument));
  const description: Run = { suite, args: suiteArgs, isSaved: args.includes('--save') };
  const program = join(SUITES, `${suite}.ts`);
  const child = spawn(process.execPath, ['--expose-gc', program, ...suiteArgs], {
    stdio: 'inherit',
    env: { ...process.env, ...waiversFor(suite), [RUN_VARIABLE]: JSON.stringify(description) },
  });
  // The suite has processes and namespaces to remove, so it ends first.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal));
  child.on('exit', (code) => {
    if (description.isSaved) writePage();
    process.exit(code ?? 1);
  });
}

const [name, ...rest] = process.argv.slice(2);
if (name === undefined || name === '--help') console.log(usage());
else if (name === 'page') writePage();
else if (!names.includes(name)) {
  console.error(`There is no suite "${name}".\n\n${usage()}`);
  process.exitCode = 2;
} else if (rest.includes('--help')) console.log(commentOf(name));
else if (rest.includes('--save') && !saved.includes(name)) {
  console.error(`"${name}" is not published, so it takes no --save. See bench/page/template.md.`);
  process.exitCode = 2;
} else run(name, rest);
