import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { Started, endAll, run } from '../../support/processes.ts';

const SOON = { timeout: 20_000, interval: 50 };

let dir: string;
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'exec-schedule-'))));
afterEach(async () => {
  await endAll();
  rmSync(dir, { recursive: true });
});

/** The runs that began, as the program has noted them. */
function begun(): { node: string; due: string; attempt: string }[] {
  const file = join(dir, 'out');
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  return lines.map((line) => {
    const [node, due, attempt] = line.split(' ') as [string, string, string];
    return { node, due, attempt };
  });
}

/** Starts one `exec` for each name. Its program notes the run, and then does `rest`. */
async function start(names: string[], flags: string[], rest: string) {
  const port = freePorts();
  const addresses = names.map((_, i) => `127.0.0.1:${port + i}`);
  const note = `echo "$BELLWETHER_NODE $BELLWETHER_DUE $BELLWETHER_ATTEMPT" >> ${dir}/out`;
  const exec = (name: string, i: number) =>
    new Started([
      ...['exec', '--name', name, '--bind', addresses[i]!, '--voters', names.join()],
      ...addresses.flatMap((address) => ['--join', address]),
      ...flags,
      ...['--', 'sh', '-c', `${note}; ${rest}`],
    ]);
  return Object.fromEntries(names.map((name, i) => [name, exec(name, i)]));
}

describe('exec --schedule', { timeout: 60_000 }, () => {
  it('logs each outcome, outlives a failing program, and ends with 0 on SIGTERM', async () => {
    const failsOnce = `[ -e ${dir}/failed ] || { touch ${dir}/failed; exit 3; }`;
    const { a } = await start(['a'], ['--schedule', '* * * * * *'], failsOnce);
    await expect
      .poll(() => a!.stderr, SOON)
      .toMatch(/it failed\n[^]*a ran 'leader', due at \S+Z\n/);
    const [first, second] = begun();
    expect(a!.stderr).toContain("a runs the program at-least-once at '* * * * * *' in UTC");
    expect(a!.stderr).toContain(`exit code 3"; the run due at ${first!.due} is not repeated`);
    expect(Date.parse(second!.due)).toBeGreaterThan(Date.parse(first!.due));
    a!.kill('SIGTERM');
    expect(await a!.ended()).toEqual({ code: 0, signal: null });
  });

  it.each([
    ['SIGKILL', [], 'repeats'],
    ['SIGTERM', ['--drain-timeout-ms', '10000'], 'repeats'],
    ['SIGKILL', ['--at-most-once'], 'drops'],
  ] as const)('after %s with %j, another machine %s the run', async (signal, flags, what) => {
    const hangsOnce = `[ -e ${dir}/hung ] || { touch ${dir}/hung; sleep 60; }`;
    const all = await start(['a', 'b', 'c'], ['--schedule', '*/2 * * * * *', ...flags], hangsOnce);
    await expect.poll(() => existsSync(join(dir, 'hung')), SOON).toBe(true);
    const [first] = begun();
    all[first!.node]!.kill(signal);
    await expect.poll(() => begun().length, SOON).toBeGreaterThan(1);
    const second = begun()[1]!;
    expect(second.node).not.toBe(first!.node);
    expect([second.due === first!.due, second.attempt]).toEqual(
      what === 'repeats' ? [true, '2'] : [false, '1'],
    );
  });

  it('warns at its start of a program that does not exist', async () => {
    const flags = ['--name', 'a', '--voters', 'a', '--bind', '127.0.0.1:0', '--schedule', '@daily'];
    const a = new Started(['exec', ...flags, '--', './nightly-typo.sh']);
    await expect.poll(() => a.stderr, SOON).toContain('no-program: the program ./nightly-typo.sh');
  });

  it.each([
    [['--schedule', '61 * * * *'], '--schedule: the cron expression "61 * * * *" is wrong'],
    [['--schedule', '0 0 30 2 *'], 'never due'],
    [['--schedule', '@daily', '--time-zone', 'Mars'], '--time-zone must be an IANA name'],
    [['--schedule', '@daily', '--max-late-ms', 'soon'], '--max-late-ms must be a number'],
    [['--at-most-once'], '--at-most-once needs --schedule'],
  ])('refuses %j', async (flags, problem) => {
    const { code, stderr } = await run('exec', '--voters', 'a', ...flags, '--', 'true');
    expect([code, stderr]).toEqual([2, expect.stringContaining(problem)]);
  });
});
