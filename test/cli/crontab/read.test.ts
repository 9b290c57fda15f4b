import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fc, test } from '@fast-check/vitest';
import { describe, expect, it, onTestFinished } from 'vitest';
import { crontabOf, readText } from '../../../cli/crontab/file/load.ts';
import { readCrontab } from '../../../cli/crontab/file/read.ts';
import { isName } from '../../../src/common/wire/read-fields.ts';

const NOW_MS = Date.parse('2027-01-08T12:00:30Z');
const DIALECT = { election: 'crontab', isSystem: false, zone: 'UTC' };
const read = (text: string, dialect = {}) => readCrontab(text, { ...DIALECT, ...dialect }, NOW_MS);
async function jobsOf(text: string, dialect = {}) {
  const { jobs, problems } = await read(text, dialect);
  expect(problems).toEqual([]);
  return jobs;
}
const namesOf = async (text: string, dialect = {}) =>
  (await jobsOf(text, dialect)).map(({ name }) => name);

describe('the format', () => {
  it.each([
    ['A=b', 'A', 'b'],
    ['  A =  two  words  ', 'A', 'two  words'],
    ['A=" kept "', 'A', ' kept '],
    [`A='it "is"'`, 'A', 'it "is"'],
    ['"A B" = c', 'A B', 'c'],
    ['A=', 'A', ''],
    ['A=$HOME/x # no comment', 'A', '$HOME/x # no comment'],
    ['__proto__=x', '__proto__', 'x'],
  ])('reads the variable in %j', async (setting, name, value) => {
    const [before, after] = await jobsOf(`@daily one\n${setting}\n@daily two`);
    expect([before.variables, Object.entries(after.variables)]).toEqual([{}, [[name, value]]]);
  });

  it.each([
    ['date +\\%F', 'date +%F', ''],
    ['mail joe%Joe,%%50\\% done%', 'mail joe', 'Joe,\n\n50% done\n'],
    ['cat%no end', 'cat', 'no end\n'],
    ['echo \\\\%in\\put', 'echo \\\\', 'in\\put\n'],
    ['A=1 run "x=y" # to the shell', 'A=1 run "x=y" # to the shell', ''],
  ])('splits %j into command and input', async (text, command, input) => {
    expect(await jobsOf(`* * * * * ${text}`)).toMatchObject([{ command, input }]);
  });

  it.each([
    ['5 4 * * SuN', '2027-01-10T04:05:00Z'],
    ['5 4 * * 7', '2027-01-10T04:05:00Z'],
    ['00 09 * Feb-MAR mon-Fri', '2027-02-01T09:00:00Z'],
    ['30 4 15 * 6', '2027-01-09T04:30:00Z'],
    ['*/90 */48 * * *', '2027-01-09T00:00:00Z'],
    ['0 0 */40 */13 *', '2028-01-01T00:00:00Z'],
    ['0-59/60 3 * * *', '2027-01-09T03:00:00Z'],
    ['-1 * * * *', '2027-01-08T12:01:00Z'],
    ['7~7 13~13 * * *', '2027-01-08T13:07:00Z'],
    ['@Midnight', '2027-01-09T00:00:00Z'],
    ['@every 90m', '2027-01-08T13:30:00Z'],
    ['@EVERY 14d from 2027-02-01T09:00+01:00', '2027-02-01T08:00:00Z'],
    ['0 0 31 2 *', null],
  ])('reads the time %j', async (time, next) => {
    const [job] = await jobsOf(`${time} run it`);
    expect([job.command, job.firstDueMs]).toEqual(['run it', next && Date.parse(next)]);
  });

  it("takes the zone from CRON_TZ above a line, or else the machine's", async () => {
    const text =
      '0 3 * * * a\nTZ=Asia/Dubai\nCRON_TZ=Asia/Tokyo\n0 3 * * * b\nCRON_TZ=\n0 3 * * * c';
    const jobs = await jobsOf(text, { zone: 'Europe/Berlin' });
    expect(jobs.map(({ firstDueMs }) => new Date(firstDueMs).getUTCHours())).toEqual([2, 18, 2]);
  });

  it('reads the column for the user, and the option -n', async () => {
    expect(await jobsOf('@daily\twww-data  -n php cron.php', { isSystem: true })).toMatchObject([
      { user: 'www-data', command: 'php cron.php', mailsOnlyFailures: true },
    ]);
  });

  it('finds every bad line', async () => {
    const bad = [
      ['61 * * * * x', 'the minute cannot be "61"'],
      ['* * * * *', 'needs a command'],
      ['* * * * * * x', 'more than five fields'],
      ['0 3 * * /bin/backup now', 'day of week'],
      ['@reboot x', "machine's own crontab"],
      ['@often x', 'the nicknames are'],
      ['A="b" # why', 'must end with its second "'],
      ['export A=b', 'without "export"'],
      ['words', 'a line must be'],
      ['CRON_TZ=Mars', 'CRON_TZ must be'],
      ['MAILTO=-oQ/tmp', 'MAILTO must be'],
      ['MAILTO=ops # us', 'MAILTO must be'],
      ['@daily echo caf\ufffd', 'not UTF-8'],
      [`@daily ${'x'.repeat(70_000)}`, 'at most 65536 bytes'],
      ['# name: größe', 'a name must be'],
      ['# name: crontab', 'cannot have the name'],
    ];
    const { problems } = await read(`@daily good\n${bad.map(([text]) => text).join('\n')}`);
    expect(problems).toEqual(
      bad.map(([, part], i) => ({ number: i + 2, message: expect.stringContaining(part) })),
    );
  });

  it('refuses too many jobs', async () => {
    const { problems } = await read('@every 1h x\n'.repeat(5_000));
    expect(problems).toEqual([{ number: 2_001, message: 'a crontab has at most 2000 jobs' }]);
  });
});

describe('names', () => {
  it.each([
    ['/usr/local/bin/backup.sh > /dev/null 2>&1', 'backup.sh'],
    ['cd /srv/app && php artisan schedule:run', 'php-artisan'],
    ['flock -n /tmp/sync.lock nice -n 19 rsync -a x y', 'rsync'],
    ['TOKEN=secret curl https://user:secret@example.org/secret', 'curl'],
    ['mysqldump -psecret shop', 'mysqldump'],
    ['echo "a secret word"', 'echo'],
    ['echo secret | gpg --passphrase-fd 0 -c dump', 'echo'],
    ['yes secret | passwd shop', 'yes'],
    ['日本', 'job'],
  ])('come from the program of %j', async (command, words) => {
    expect((await namesOf(`@daily ${command}`))[0].slice(0, -7)).toBe(words);
  });

  it('stay when the time or the place of a line changes', async () => {
    const [a, b, b2] = await namesOf('@daily a\n0 1 * * * b\n0 2 * * * b');
    expect(await namesOf('0 2 * * * b\nX=1\n@hourly   a\n0 1 * * * b')).toEqual([b2, a, b]);
    expect(await namesOf('@daily a # nightly')).toEqual([a]);
    expect(await namesOf('@daily a', { election: 'cron-app' })).toEqual([`cron-app.${a}`]);
  });

  it('never pass from one line of a command to another', async () => {
    const [one, two] = await namesOf('0 1 * * * b\n0 2 * * * b');
    const [zero, ...kept] = await namesOf('0 0 * * * b\n0 1 * * * b\n0 2 * * * b');
    expect(kept).toEqual([one, two]);
    expect([one, two, zero]).not.toContain((await namesOf('0 2 * * * b'))[0]);
    const [first, second] = await namesOf('@daily b\n@daily b');
    expect(second).toBe(`${first}-2`);
  });

  it('come from a comment, unless its job is switched off or it is prose', async () => {
    const text = `# name: backup\n\n# @todo move to the night\n@daily a
      # name: old\n# 0 3 * * * b\n@daily c\n# name: quiet\n#-@daily e\n# Name: Jo Smith\n@daily d`;
    expect((await namesOf(text)).map((name) => name.split('-')[0])).toEqual(['backup', 'c', 'd']);
    expect((await read('# name: x\n@daily a\n# name: x\n@daily b')).problems).toEqual([
      { number: 4, message: 'line 2 already has the name x' },
    ]);
  });
});

describe('the digest', () => {
  const TEXT = "A=1\n# name: x\n0 3 * * * echo 'a b'%in";
  it.each([
    ['A=1', 'A=2'],
    ['name: x', 'name: y'],
    ['0 3', '0 4'],
    ["'a b'", "'a  b'"],
    ['%in', '%out'],
  ])('changes from %j to %j', async (before, after) => {
    expect((await read(TEXT.replace(before, after))).digest).not.toBe((await read(TEXT)).digest);
  });

  it("changes with the machine's zone", async () => {
    expect((await read(TEXT, { zone: 'Asia/Tokyo' })).digest).not.toBe((await read(TEXT)).digest);
  });

  const word = fc.stringMatching(/^[a-z/][\w/.=>|é]{0,8}$/);
  const setting = fc.record({ name: fc.stringMatching(/^[A-L]{1,3}$/), value: word });
  const job = fc.record({
    time: fc.tuple(
      fc.constantFrom('*', '0', '*/5', '1,31', '0~30'),
      fc.constantFrom('*', '3', '8-18/2'),
      fc.constantFrom('*', '1', '15'),
      fc.constantFrom('*', 'jan', '2-5'),
      fc.constantFrom('*', 'sun', 'mon-fri', '7'),
    ),
    words: fc.array(word, { minLength: 1, maxLength: 4 }),
  });
  const style = fc.record({
    gap: fc.constantFrom(' ', '\t', '   ', ' \t'),
    margin: fc.constantFrom('', ' ', '\t'),
    end: fc.constantFrom('\n', '\r\n', '\n\n', '\n# 100% = a comment\n'),
    quote: fc.constantFrom('', '"', "'"),
    start: fc.constantFrom('', '\ufeff'),
    last: fc.constantFrom('', '\n'),
    isUpper: fc.boolean(),
  });
  const written = (entries, { gap, margin, end, quote, start, last, isUpper }) =>
    start +
    entries
      .map(({ name, value, time, words }) =>
        time === undefined
          ? `${name}${margin}=${margin}${quote}${value}${quote}`
          : [...time.map((field) => (isUpper ? field.toUpperCase() : field)), ...words].join(gap),
      )
      .map((text) => margin + text + margin)
      .join(end) +
    last;

  test.prop([fc.array(fc.oneof(setting, job), { maxLength: 6 }), style, style], {
    seed: 1,
    numRuns: 60,
  })('and the jobs are the same however a file is saved', async (entries, one, other) => {
    const [first, second] = [
      await read(written(entries, one)),
      await read(written(entries, other)),
    ];
    expect([first.problems, second.digest]).toEqual([[], first.digest]);
    const variables = {};
    const expected = entries.flatMap(({ name, value, words }) => {
      if (words === undefined) variables[name] = value;
      return words === undefined ? [] : [[words.join(one.gap), { ...variables }]];
    });
    expect(first.jobs.map((each) => [each.command, each.variables])).toEqual(expected);
  });

  const piece = fc.constantFrom(
    ...'* 1 - / , ~ % \\ " \' = # @ @every name: a é'.split(' '),
    ' ',
    '\n',
  );
  test.prop([fc.array(fc.oneof(piece, fc.constant('* * * * ')), { maxLength: 30 })], {
    seed: 1,
    numRuns: 500,
  })('exists for any text, whose jobs have valid names of their own', async (pieces) => {
    const { jobs, digest } = await read(pieces.join(''));
    const names = jobs.map(({ name }) => name);
    expect([digest.length, [...new Set(names)].filter(isName)]).toEqual([16, names]);
  });
});

describe('the file', () => {
  function sourceOf(bytes, more = {}) {
    const folder = mkdtempSync(join(tmpdir(), 'crontab-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'jobs'), bytes);
    return { ...DIALECT, path: join(folder, 'jobs'), isToRun: true, ...more };
  }

  it('may have comments in Latin-1', async () => {
    const source = sourceOf(Buffer.from('# grün\n@daily x', 'latin1'));
    expect((await crontabOf(await readText(source), source)).jobs).toHaveLength(1);
  });

  it.each([
    [Buffer.from('\ufeff@daily x', 'utf16le'), {}, 'is not UTF-8'],
    ['#'.repeat(1_048_577), {}, 'is larger than 1 MiB'],
    ['', { path: tmpdir() }, 'is no regular file'],
    ['', { path: '/nowhere/jobs' }, 'cannot be read: ENOENT'],
  ])('is refused as a whole (%#)', async (bytes, more, why) => {
    await expect(readText(sourceOf(bytes, more))).rejects.toThrow(why);
  });

  it('is refused with --system if others may write to it', async () => {
    const source = sourceOf('', { isSystem: true });
    chmodSync(source.path, 0o666);
    await expect(readText(source)).rejects.toThrow('nobody else may write to it');
  });

  it('tells other machines only the numbers of its bad lines', async () => {
    const text = '0 3 * * secret now\n@daily nobody-at-all x';
    const error = await crontabOf(text, sourceOf('', { isSystem: true })).catch((thrown) => thrown);
    expect(error.summary).toBe('its file has a mistake in line 1, 2');
    expect(error.problems[1]).toMatch(/jobs, line 2: this machine has no user nobody-at-all$/);
  });
});
