import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CommandProcesses } from '../../../cli/exec/guard/command-processes.ts';
import { monoMs } from '../../../cli/common/output.ts';
import { MAIN, agent, endAll, run } from '../../support/processes.ts';
import { freePorts } from '../../support/ports.ts';

const TIMEOUT_MS = 20_000;
/** Allowance for a busy machine. */
const SLOW_MS = 500;
/** A job that writes its node, its term and the time to a file every 10 ms. */
const BEAT =
  'while :; do echo "$BELLWETHER_NODE $BELLWETHER_TERM $(date +%s%N)" >> "$OUT"; sleep 0.01; done';

let dir: string;
let out: string;
let children: Exec[] = [];
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'exec-'));
  out = join(dir, 'out');
});
afterEach(async () => {
  await endAll();
  for (const { child } of children)
    for (const signal of ['SIGCONT', 'SIGKILL'] as const) child.kill(signal);
  await Promise.all(children.map(({ ended }) => ended));
  await until(
    () => children.every(({ group }) => group === null || !isGroupAlive(group)),
    'the commands to end',
  );
  children = [];
  rmSync(dir, { recursive: true });
});

const isGroupAlive = (group: number): boolean => new CommandProcesses(group).isAlive();

interface Exec {
  readonly child: ChildProcess;
  readonly ended: Promise<{ code: number | null; stdout: string }>;
  readonly lines: {
    readonly event: string;
    readonly mono: number;
    readonly remainingMs?: number;
    readonly action?: string;
    readonly term?: number;
    readonly pid?: number;
    readonly by?: string | null;
    readonly error?: string;
    readonly address?: string;
  }[];
  /** The process group of its command, once there is one. */
  group: number | null;
}

function exec(args: readonly string[], ...command: string[]): Exec {
  const child = spawn(
    process.execPath,
    [
      MAIN,
      'exec',
      '--preset',
      'loopback',
      '--cluster',
      `exec-${process.pid}`,
      '--json',
      ...args,
      '--',
      ...command,
    ],
    {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, OUT: out },
    },
  );
  let stdout = '';
  let rest = '';
  child.stdout!.on('data', (text: Buffer) => (stdout += text.toString()));
  const started: Exec = {
    child,
    lines: [],
    group: null,
    ended: new Promise((resolve) => child.on('close', (code) => resolve({ code, stdout }))),
  };
  child.stderr!.on('data', (text: Buffer) => {
    const lines = (rest + text.toString()).split('\n');
    rest = lines.pop()!;
    for (const line of lines.filter((l) => l.startsWith('{'))) {
      started.lines.push(JSON.parse(line) as Exec['lines'][number]);
      const { event, action, pid } = started.lines.at(-1)!;
      if (event === 'command' && action === 'started') started.group = pid!;
    }
  });
  children.push(started);
  return started;
}
const ALONE = ['--voters', 'n1', '--name', 'n1', '--bind', '127.0.0.1:0', '--election', 'job'];
/** A cluster of one. Its lease is so long that it does not end even on a busy machine. */
const alone = (...command: string[]): Exec => exec(['--preset', 'lan', ...ALONE], ...command);

/** The process ids of the children of a process. Linux only, like other parts of these tests. */
const childrenOf = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

async function until<T>(look: () => T, what: string): Promise<NonNullable<T>> {
  for (const t0 = Date.now(); Date.now() - t0 < TIMEOUT_MS;) {
    const found = look();
    if (found !== null && found !== undefined && found !== false) return found as NonNullable<T>;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  throw new Error(`waited for ${what} in vain`);
}

interface Beat {
  readonly node: string;
  readonly term: number;
  readonly at: bigint;
}
function beats(): Beat[] {
  if (!existsSync(out)) return [];
  return readFileSync(out, 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => line.split(' '))
    .map(([node, term, at]) => ({ node: node!, term: Number(term), at: BigInt(at!) }));
}
/** Expects that terms rise, so that no command wrote anything after the next one had begun. */
function expectOneAfterTheOther(): void {
  const inOrder = [...beats()].sort((a, b) => (a.at < b.at ? -1 : 1));
  expect(inOrder.map(({ term }) => term)).toEqual(
    inOrder.map(({ term }) => term).sort((a, b) => a - b),
  );
}

describe('exec', () => {
  it('runs the command while it leads, tells it the term, and passes on its output and exit code', async () => {
    const { ended } = alone(
      'sh',
      '-c',
      'echo "$BELLWETHER_ELECTION $BELLWETHER_NODE $BELLWETHER_TOKEN $BELLWETHER_TERM"; exit 7',
    );
    const { code, stdout } = await ended;
    expect(code).toBe(7);
    expect(stdout).toMatch(/^job n1 job@(\d+) \1\n$/);
  });

  it('answers health checks and Prometheus while its command runs', async () => {
    const { lines, child, ended } = exec(
      ['--preset', 'lan', ...ALONE, '--http', '127.0.0.1:0'],
      'sleep',
      '60',
    );
    await until(() => lines.some(({ action }) => action === 'started'), 'the command');
    const { address } = lines.find(({ event }) => event === 'http')!;
    expect((await fetch(`http://${address}/health`)).status).toBe(200);
    const metrics = await (await fetch(`http://${address}/metrics`)).text();
    expect(metrics).toContain('bellwether_is_leader{election="job",node="n1"} 1');
    child.kill('SIGTERM');
    await ended;
    await expect(fetch(`http://${address}/health`)).rejects.toThrow('fetch failed');
  });

  it('ends with exit code 127 if there is no such command, as a shell does', async () => {
    const { ended, lines } = alone('/nowhere/at/all');
    expect((await ended).code).toBe(127);
    expect(lines.find(({ action }) => action === 'ended')!.error).toContain('ENOENT');
  });

  it.each(['/etc/passwd/no-directory', ''])(
    'ends with exit code 127 if the system refuses the command at once: "%s"',
    async (file) => {
      const { ended, lines } = alone(file);
      expect((await ended).code).toBe(127);
      expect(lines.find(({ action }) => action === 'ended')!.error).toBeTruthy();
    },
  );

  it('runs a command that is longer than a single argument may be', async () => {
    const { ended } = alone('sh', '-c', 'echo $#', ...Array<string>(30_000).fill('word'));
    expect(await ended).toEqual({ code: 0, stdout: '29999\n' });
  });

  it('ends with the exit code of the command even if nobody reads its own output or the disk is full', async () => {
    const unread = alone('sh', '-c', 'sleep 0.1; exit 5');
    unread.child.stderr!.destroy();
    expect((await unread.ended).code).toBe(5);
    const own = [...['exec', '--preset', 'lan', ...ALONE], ...['--', 'sh', '-c', 'exit 6']];
    const full = spawn('sh', ['-c', 'exec "$0" "$@" 2>/dev/full', process.execPath, MAIN, ...own], {
      stdio: 'ignore',
    });
    expect(await new Promise((resolve) => full.on('close', resolve))).toBe(6);
  });

  it.each([
    ['its role never leads', '--voters', 'n1,w', '--name', 'w', '--role', 'witness'],
    ['there are no voters', '--name', 'n1'],
  ])('refuses to start if it could never run the command: %s', async (_, ...args) => {
    const { code, stderr } = await run('exec', '--bind', '127.0.0.1:0', ...args, '--', 'true');
    expect(code).toBe(2);
    expect(stderr).toMatch(/^bellwether: .+: exec would never run the program here\n$/);
  });

  it('passes SIGTERM on to the command, and waits for all processes that the command has started', async () => {
    const started = alone(
      'sh',
      '-c',
      `trap 'echo asked; exit 3' TERM; (trap '' TERM; ${BEAT}) & while :; do sleep 0.01; done`,
    );
    await until(() => beats().length > 0, 'a beat');
    started.child.kill('SIGTERM');
    const { code, stdout } = await started.ended;
    expect({ code, stdout }).toEqual({ code: 3, stdout: 'asked\n' });
    expect(isGroupAlive(started.group!)).toBe(false);
  });

  it('kills a command that ignores signals when it is asked to end a second time', async () => {
    const started = alone('sh', '-c', `trap '' TERM; ${BEAT}`);
    await until(() => beats().length > 0, 'a beat');
    started.child.kill('SIGINT');
    await until(() => started.lines.some(({ event }) => event === 'lost'), 'the resignation');
    // Under npm, exec gets each signal twice: from the terminal and from npm.
    started.child.kill('SIGINT');
    await new Promise((resolve) => setTimeout(resolve, 600));
    expect(started.child.exitCode).toBeNull();
    started.child.kill('SIGINT');
    expect((await started.ended).code).toBe(128 + 9);
  });

  describe('when asked to end, gives the command time to save', () => {
    // The job needs 700 ms. After a lost lease it would have only 200 ms, and a second SIGTERM
    // would end it at once.
    const JOB = `process[process.argv[2] ?? 'once']('SIGTERM', () => setTimeout(() => { console.log('saved'); process.exit(0); }, 700));
      setInterval(() => {}, 1_000);
      console.log('begun');`;
    beforeEach(() => {
      writeFileSync(join(dir, 'job.cjs'), JOB);
      writeFileSync(
        join(dir, 'package.json'),
        JSON.stringify({
          scripts: { start: 'node job.cjs', steps: 'node job.cjs; echo next step' },
        }),
      );
    });

    it.each([
      ['as one step of a shell', 'sh -c "node $0/job.cjs; echo next step"; echo next step'],
      ['behind a shell that ends first', 'trap "exit 0" TERM; node "$0"/job.cjs & wait'],
      [
        // `timeout` sends the signal to the job and then to its group, so the job may get it twice.
        'under timeout, which makes a process group of its own',
        'timeout 60 node "$0"/job.cjs on; echo next step',
      ],
      ['in a session of its own', 'setsid --fork --wait node "$0"/job.cjs; echo next step'],
      ['under npm, which passes signals on', 'npm --prefix "$0" --script-shell bash start'],
      ['as one step of an npm script', 'npm --prefix "$0" run steps'],
    ])('%s', async (_, script) => {
      const started = alone('sh', '-c', script, dir);
      let stdout = '';
      started.child.stdout!.on('data', (text: Buffer) => (stdout += text.toString()));
      await until(() => stdout.includes('begun'), 'the job');
      started.child.kill('SIGTERM');
      await started.ended;
      expect(stdout.slice(stdout.indexOf('begun'))).toBe('begun\nsaved\n');
    });

    it('but no more than --drain-timeout-ms', async () => {
      const started = exec(
        ['--preset', 'lan', ...ALONE, '--drain-timeout-ms', '300'],
        'node',
        join(dir, 'job.cjs'),
      );
      await new Promise((resolve) => started.child.stdout!.once('data', resolve));
      started.child.kill('SIGTERM');
      expect(await started.ended).toEqual({ code: 128 + 9, stdout: 'begun\n' });
    });
  });

  it.each([
    ['exec was stopped', false],
    ['exec and its guard were stopped', true],
  ])(
    'never starts a command after its lease has ended, even if after the election %s',
    async (_, isGuardStopped) => {
      const started = exec(ALONE, 'sleep', '60');
      // A child counts as the guard only when it runs this program. If it were stopped before, exec
      // would wait for it.
      const guard = await until(
        () =>
          childrenOf(started.child.pid!).find((pid) =>
            readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('guard.js'),
          ),
        'the guard',
      );
      process.kill(guard, 'SIGSTOP');
      try {
        const { term } = await until(
          () => started.lines.find(({ event }) => event === 'elected'),
          'the election',
        );
        started.child.kill('SIGSTOP');
        if (!isGuardStopped) process.kill(guard, 'SIGCONT');
        await new Promise((resolve) => setTimeout(resolve, 1_000)); // the lease lasts for 600 ms
        process.kill(guard, 'SIGCONT');
        await new Promise((resolve) => setTimeout(resolve, 100));
        started.child.kill('SIGCONT');
        const first = await until(
          () => started.lines.find(({ action }) => action === 'started'),
          'the command',
        );
        expect(first.term).toBeGreaterThan(term!);
      } finally {
        process.kill(guard, 'SIGCONT');
      }
    },
  );

  it('asks the command to end when the terminal closes, and does not kill it because SIGHUP comes twice', async () => {
    const started = alone('sh', '-c', `trap 'sleep 0.2; exit 3' TERM; ${BEAT}`);
    await until(() => beats().length > 0, 'a beat');
    started.child.kill('SIGHUP');
    await until(() => started.lines.some(({ event }) => event === 'lost'), 'the resignation');
    started.child.kill('SIGHUP');
    expect((await started.ended).code).toBe(3);
  });

  it('does not run the command again if it ended by itself while exec was stopped', async () => {
    const bind = `127.0.0.1:${freePorts()}`;
    const beat = 'echo "$BELLWETHER_NODE $BELLWETHER_TERM 0" >> "$OUT"; sleep 0.3; exit 3';
    const started = exec(
      ['--voters', 'n1', '--name', 'n1', '--bind', bind, '--election', 'job'],
      'sh',
      '-c',
      beat,
    );
    // exec reads the messages of this agent before those of the guard. So it notices the lost lease
    // first.
    agent('n2', '--voters', 'n1', '--cluster', `exec-${process.pid}`, '--join', bind);
    await until(() => beats().length > 0, 'the command');
    started.child.kill('SIGSTOP');
    await new Promise((resolve) => setTimeout(resolve, 1_000)); // longer than the lease
    started.child.kill('SIGCONT');
    expect((await started.ended).code).toBe(3);
    // On a busy machine the guard may have ended earlier runs. The first run that ends by itself
    // must be the last.
    const ends = started.lines.filter(({ action }) => action === 'ended').map(({ by }) => by);
    expect(ends.indexOf(null)).toBe(ends.length - 1);
  });

  it('ends the command and itself when it loses its name to another process, and says so', async () => {
    const port = freePorts();
    const two = [1, 2].map((i) =>
      exec(
        ['--voters', 'n1', '--name', 'n1', '--bind', `127.0.0.1:${port + i}`, '--election', 'job'],
        'sh',
        '-c',
        'sleep 60',
      ),
    );
    const said = two.map(() => '');
    for (const [i, { child }] of two.entries())
      child.stderr!.on('data', (text: Buffer) => (said[i] += text.toString()));
    await until(() => two.every(({ group }) => group !== null), 'both to lead, each alone');
    const both = [1, 2].flatMap((i) => ['--join', `127.0.0.1:${port + i}`]);
    agent('n2', '--voters', 'n1', '--cluster', `exec-${process.pid}`, ...both);
    const [i, { code }] = await Promise.race(
      two.map(async ({ ended }, at) => [at, await ended] as const),
    );
    expect(code).toBe(2);
    expect(said[i]).toContain("has the name 'n1'");
    expect(isGroupAlive(two[i]!.group!)).toBe(false);
  });

  it('ends the command if its guard is killed, because nothing else could end it in time', async () => {
    // The command tells its own group, because the guard may be killed before it has reported that.
    const started = alone('sh', '-c', `echo $$ > ${dir}/group; echo $PPID; ${BEAT}`);
    let guard = 0;
    started.child.stdout!.on('data', (text: Buffer) => (guard = Number(text.toString())));
    await until(() => guard > 0 && beats().length > 0, 'a beat');
    const group = Number(readFileSync(join(dir, 'group'), 'utf8'));
    expect(isGroupAlive(group)).toBe(true);
    process.kill(guard, 'SIGKILL');
    expect((await started.ended).code).toBe(128 + 9);
    expect(isGroupAlive(group)).toBe(false);
    expect(started.lines.find(({ action }) => action === 'ended')!.by).toBe('guard-lost');
  });

  it('also kills what runs in a session of its own, if its guard is killed', async () => {
    // `setsid --wait` waits for the other session, as `su` and `sudo` do.
    const started = alone('sh', '-c', `echo $PPID; setsid --wait sh -c '${BEAT}'; true`);
    let guard = 0;
    started.child.stdout!.on('data', (text: Buffer) => (guard = Number(text.toString())));
    await until(() => guard > 0 && beats().length > 0, 'a beat');
    process.kill(guard, 'SIGKILL');
    expect((await started.ended).code).toBe(128 + 9);
    const { length } = beats();
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(beats()).toHaveLength(length);
  });

  it('kills what has outlived its parent in another session, if its guard is killed while the command ends', async () => {
    const stubborn = join(dir, 'stubborn.sh');
    writeFileSync(stubborn, `echo $$ > ${dir}/pid\ntrap 'touch ${dir}/asked' TERM\n${BEAT}\n`);
    const started = alone('setsid', '--fork', '--wait', 'sh', stubborn);
    await until(() => beats().length > 0 && started.group, 'a beat');
    const first = started.group!;
    const other = Number(readFileSync(join(dir, 'pid'), 'utf8'));
    started.child.kill('SIGTERM');
    await until(() => existsSync(join(dir, 'asked')) && !existsSync(`/proc/${first}`), 'the drain');
    process.kill(childrenOf(started.child.pid!)[0]!, 'SIGKILL');
    await until(() => started.lines.find(({ action }) => action === 'ended'), 'the end');
    const isLeft = isGroupAlive(other);
    if (isLeft) process.kill(-other, 'SIGKILL');
    expect(isLeft).toBe(false);
  });

  it('asks a process to end that was started after the signal and left behind', async () => {
    const late = join(dir, 'late.sh');
    const trap = `trap 'echo asked >> ${out}; exit' TERM`;
    writeFileSync(late, `${trap}\n: > ${late}.ready\nwhile :; do sleep 0.02; done\n`);
    // An orphan is asked at once, and without its trap it would end unseen.
    const leave = `sh ${late} & until [ -e ${late}.ready ]; do :; done; exit 0`;
    const started = alone('sh', '-c', `trap '${leave}' TERM; ${BEAT}`);
    await until(() => beats().length > 0, 'a beat');
    started.child.kill('SIGTERM');
    await started.ended;
    expect(readFileSync(out, 'utf8')).toContain('asked');
  });

  it('ends if its guard is killed while another node leads, because it could not start the command any more', async () => {
    const started = exec(['--voters', 'n1,n2,n3', '--name', 'n1', '--bind', '127.0.0.1:0'], 'true');
    await until(() => started.lines.some(({ event }) => event === 'quorum'), 'the lack of voters');
    process.kill(childrenOf(started.child.pid!)[0]!, 'SIGKILL');
    expect((await started.ended).code).toBe(128 + 9);
    expect(started.lines.find(({ action }) => action === 'ended')!.by).toBe('guard-lost');
  });

  it('ends when it is asked to, even if its guard is stopped and the command has never run', async () => {
    const started = exec(['--voters', 'n1,n2,n3', '--name', 'n1', '--bind', '127.0.0.1:0'], 'true');
    await until(() => started.lines.some(({ event }) => event === 'quorum'), 'the lack of voters');
    const [guard] = childrenOf(started.child.pid!);
    process.kill(guard!, 'SIGSTOP');
    started.child.kill('SIGTERM');
    expect((await started.ended).code).toBe(128 + 15);
  });

  it('ends the command itself at the end of the lease if its guard is stopped', async () => {
    const port = freePorts();
    const others = [1, 2].flatMap((i) => ['--join', `127.0.0.1:${port + i}`]);
    const common = ['--voters', 'n1,n2,n3', '--election', 'job', ...others];
    const all = [1, 2, 3].map((i) =>
      exec(
        [...common, '--name', `n${i}`, '--bind', `127.0.0.1:${port + i}`],
        'sh',
        '-c',
        `echo $PPID; ${BEAT}`,
      ),
    );
    const guards = new Map<Exec, number>();
    for (const one of all)
      one.child.stdout!.on('data', (text: Buffer) => guards.set(one, Number(text.toString())));
    const leader = await until(
      () => all.find((one) => one.group !== null && guards.has(one)),
      'a leader',
    );
    process.kill(guards.get(leader)!, 'SIGSTOP');
    for (const other of all) if (other !== leader) other.child.kill('SIGSTOP');
    const told = await until(() => leader.lines.find(({ event }) => event === 'lost'), 'the loss');
    await until(() => !isGroupAlive(leader.group!), 'the end of the command');
    expect(monoMs() - told.mono).toBeLessThan(told.remainingMs! + SLOW_MS);
    expect((await leader.ended).code).toBe(128 + 9);
    expect(leader.lines.find(({ action }) => action === 'ended')!.by).toBe('guard-lost');
  });

  it('goes on after the leader has lost its majority, and runs the command again when there is one', async () => {
    const voters = ['--voters', 'n1,n2,n3', '--election', 'job'];
    const port = freePorts();
    const others = ['--join', `127.0.0.1:${port + 1}`, '--join', `127.0.0.1:${port + 2}`];
    const all = [1, 2, 3].map((i) =>
      exec(
        [...voters, '--name', `n${i}`, '--bind', `127.0.0.1:${port + i}`, ...others],
        'sh',
        '-c',
        BEAT,
      ),
    );
    for (let round = 0; round < 3; round += 1) {
      const { node, term } = await until(() => beats().at(-1), 'a leader');
      const leader = all[Number(node.slice(1)) - 1]!;
      for (const other of all) if (other !== leader) other.child.kill('SIGSTOP');
      await until(
        () =>
          leader.lines.some((line) => line.action === 'ended' && line.term === term) &&
          !isGroupAlive(leader.group!),
        'the end of the command',
      );
      for (const other of all) other.child.kill('SIGCONT');
      await until(() => beats().at(-1)!.term > term, 'a leader again');
      expect(all.map(({ child }) => child.exitCode)).toEqual([null, null, null]);
    }
    expectOneAfterTheOther();
  });

  it('kills the command before another node can lead, even if its guard is stopped when exec is asked to end', async () => {
    const port = freePorts();
    const running = [1, 2, 3].map((i) =>
      exec(
        [
          ...['--voters', 'n1,n2,n3', '--election', 'job', '--name', `n${i}`],
          ...['--bind', `127.0.0.1:${port + i}`, '--join', `127.0.0.1:${port + 1}`],
          ...['--join', `127.0.0.1:${port + 2}`, '--drain-timeout-ms', '300', '--lease-ms', '2000'],
        ],
        process.execPath,
        '-e',
        `process.on('SIGTERM', () => {});
        const beat = () => fs.appendFileSync(process.env.OUT + process.env.BELLWETHER_NODE, process.hrtime.bigint() + ' ');
        setInterval(beat, 1);`,
      ),
    );
    const victim = await until(() => running.find(({ group }) => group !== null), 'a leader');
    await new Promise((resolve) => setTimeout(resolve, 2_000)); // until the others are candidates
    const guard = childrenOf(victim.child.pid!).find((pid) =>
      readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('guard.js'),
    )!;
    process.kill(guard, 'SIGSTOP'); // exec kills it after a second
    victim.child.kill('SIGTERM');
    const elected = await until(
      () =>
        running
          .filter((one) => one !== victim)
          .flatMap(({ lines }) => lines)
          .find(({ event }) => event === 'elected'),
      'another leader',
    );
    const victimIs = `n${running.indexOf(victim) + 1}`;
    await victim.ended;
    const lastMs =
      Number(
        readFileSync(out + victimIs, 'utf8')
          .trim()
          .split(' ')
          .at(-1),
      ) / 1e6;
    expect(elected.mono).toBeGreaterThan(lastMs);
  });

  it('fails over with the preset `fast` when the leader is frozen', async () => {
    const port = freePorts();
    const seeds = [1, 2, 3].map((i) => `127.0.0.1:${port + i}`);
    const flags = ['--preset', 'fast', '--voters', 'n1,n2,n3', '--join', seeds.join()];
    const running = new Map(
      seeds.map((bind, i) => [
        `n${i + 1}`,
        exec([...flags, '--name', `n${i + 1}`, '--bind', bind], 'sh', '-c', BEAT),
      ]),
    );
    const { node, term } = await until(() => beats().at(-1), 'a leader');
    const victim = running.get(node)!;
    await until(() => victim.group, 'its command');
    victim.child.kill('SIGSTOP');
    const next = await until(() => beats().find((beat) => beat.node !== node), 'another leader');
    expect(next.term).toBeGreaterThan(term);
    await until(() => !isGroupAlive(victim.group!), 'the guard to end the first command');
  });

  it('leaves no command running when another node starts its own, even if exec is killed or stopped', async () => {
    // Everything that does not wait for the lease is faster, even on a busy machine.
    const leaseMs = 2_000;
    const voters = ['--voters', 'n1,n2,n3', '--election', 'job'];
    const port = freePorts();
    const start = (i: number): Exec =>
      exec(
        [
          ...voters,
          '--name',
          `n${i}`,
          '--bind',
          `127.0.0.1:${port + i}`,
          '--join',
          `127.0.0.1:${port + 1}`,
          '--join',
          `127.0.0.1:${port + 2}`,
          '--lease-ms',
          String(leaseMs),
        ],
        'sh',
        '-c',
        BEAT,
      );
    const running = new Map([1, 2, 3].map((i) => [`n${i}`, start(i)]));
    for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
      await until(() => beats().at(-1), 'a leader');
      await new Promise((resolve) => setTimeout(resolve, leaseMs)); // until the other voters answer
      const leader = beats().at(-1)!.node;
      const victim = running.get(leader)!;
      const { term } = beats().at(-1)!;
      const endedMs = monoMs();
      victim.child.kill(signal);
      await until(() => beats().at(-1)!.term > term, 'another leader');
      const elected = [...running.values()]
        .flatMap(({ lines }) => lines)
        .find((line) => line.event === 'elected' && line.term! > term)!;
      // If exec was killed, its guard releases the name. So the next leader does not wait for the
      // lease.
      expect(elected.mono - endedMs < leaseMs / 2).toBe(signal === 'SIGKILL');
      const isLeft = isGroupAlive(victim.group!);
      expectOneAfterTheOther();
      expect(isLeft, `a process is left after ${signal}`).toBe(false);
      if (signal === 'SIGKILL') running.set(leader, start(Number(leader.slice(1))));
      else {
        const other = beats().at(-1)!.term;
        victim.child.kill('SIGCONT');
        await until(
          () => victim.lines.some(({ action, by }) => action === 'ended' && by === 'deadline'),
          'the stopped one to know',
        );
        await until(() => beats().at(-1)!.term >= other, 'work that goes on');
      }
    }
    expectOneAfterTheOther();
  });
});
