import { expect, it } from 'vitest';
import { planExec } from '../../cli/exec/exec-flags.ts';
import { changesDirectory, hasUncheckedPipe, shellSyntaxIn } from '../../cli/exec/shell-syntax.ts';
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

it('tells a pipeline that hides failures, and a line that finds its own directory', async () => {
  const lines = ['dump | gzip', 'a || b', "grep 'a|b'", 'set -o pipefail; a | b'];
  expect(lines.filter(hasUncheckedPipe)).toEqual(['dump | gzip']);
  const { command } = await planExec({ shellCommand: 'cd /srv/current && ./job' }, []);
  expect([command, ['sh', '-c', 'cd bin && ./job']].map(changesDirectory)).toEqual([true, false]);
});
