import { expect, it } from 'vitest';
import { planExec } from '../../cli/exec/exec-flags.ts';
import { shellSyntaxIn, unreadSyntaxProblem } from '../../cli/exec/shell-syntax.ts';
import { CRONTAB_LINES } from '../support/crontab.ts';

const wordsOf = (line: string) =>
  line.match(/'[^']*'|"[^"]*"|\S+/g)!.map((word) => word.replace(/^['"\\]|['"]$/g, ''));

it.each(CRONTAB_LINES)('%s needs a shell', (line) => {
  expect(shellSyntaxIn(wordsOf(line))).not.toBeNull();
  expect(shellSyntaxIn(wordsOf(line), line)).not.toBeNull();
});

it.each([
  "sh -c 'dump | gzip > out'",
  'bash -lc "$JOB"',
  "find /tmp -name '*.log' -exec rm {} \\;",
  "curl -fsS 'https://example.org/?a=1&b=2'",
  "psql -c 'VACUUM;'",
  "grep -E 'a|b$' file",
  "ssh db 'dump > out'",
  'rsync -a --exclude=*.tmp a b',
])('%s needs none', (line) => {
  expect(shellSyntaxIn(wordsOf(line))).toBeNull();
  expect(shellSyntaxIn(wordsOf(line), line)).toBeNull();
});

it.each([
  ['dump -a|gzip', '|'],
  ['rm -f *.log', '*'],
  ['touch "a-$(date +%F)"', '$'],
  ["cut -d '|' file", null],
])('goes by the quotes of COMMAND=%s', (line, syntax) => {
  expect(shellSyntaxIn(wordsOf(line), line)).toBe(syntax);
});

it('refuses a program beside --shell-command', async () => {
  await expect(planExec({ shellCommand: 'dump' }, ['shop'])).rejects.toMatchObject({
    problems: [expect.stringContaining('the whole line in quotes')],
  });
});

it.each([
  ...CRONTAB_LINES,
  'dump -a|gzip',
  'dump -c | gzip',
  'dump --db=shop > out',
  'dump --db=shop>/srv/out',
  'dump --to=backup-$(date +%F)',
  'curl https://example.org/ping; dump',
  'rm -f *.log',
  'worker &',
])('COMMAND=%s is refused', (line) => {
  expect(unreadSyntaxProblem(wordsOf(line), line)).toContain('BELLWETHER_SHELL_COMMAND');
});

it.each([
  "sh -c 'dump | gzip > out'",
  'bash -lc "$JOB"',
  'find /tmp -name *.log -exec rm {} ;',
  'curl -fsS https://example.org/?a=1&b=2',
  'java -cp /opt/app/lib/* Main',
  'sync --from=Server=db;Database=shop --match=a|b',
  'rsync -a --exclude=*.tmp --include *.db a b',
  "cut -d '|' file",
  "worker --queues '*'",
  'php -r "echo 1 > 0;"',
  'aws s3 sync s3://bucket/* /srv',
])('COMMAND=%s is accepted', (line) => {
  expect(unreadSyntaxProblem(wordsOf(line), line)).toBeNull();
});

it.each([
  ['dump -c | cat', true],
  ['dump && true', true],
  ['dump >/srv/out', true],
  ['dump > out 2>&1', true],
  ['cut -d | file.txt', false],
  ['grep > genes.fa', false],
  ['ssh db dump | cat', false],
  ['sh -c >/srv/app.log', false],
])('the words %s are refused: %s', (line, isRefused) => {
  expect(unreadSyntaxProblem(line.split(' ')) !== null).toBe(isRefused);
});
