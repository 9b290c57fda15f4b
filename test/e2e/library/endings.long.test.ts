import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import type { NodeOptions } from '../../../src/index.ts';
import { freePorts } from '../../support/ports.ts';
import { tolerate } from '../../support/promises.ts';

const FIXTURE = fileURLToPath(new URL('../fixtures/leader.mjs', import.meta.url));
const TIMEOUT_MS = 20_000;
const LEASE_MS = 600;
/** Allowance for a busy machine. The benchmarks check the real targets. */
const SLOW_MS = 250;
/** So long that everything that does not wait for the lease is faster, even on a busy machine. */
const LONG_LEASE_MS = 2_000;
const KEY = randomBytes(32).toString('base64url');

interface Line {
  readonly event: string;
  readonly name: string;
  readonly mono: number;
  readonly what?: string;
  readonly leftMs?: number;
  readonly overrunMs?: number;
  readonly reason?: string;
  readonly takeover?: { readonly former: string | null };
}
interface Leader {
  readonly name: string;
  readonly child: ChildProcess;
  /** When the test saw the process end, by CLOCK_MONOTONIC. 0: it still runs. */
  endedMono: number;
  signal: string | null;
}

let leaders: Leader[] = [];
let lines: Line[] = [];
afterEach(async () => {
  const ended = ({ child, endedMono }: Leader): Promise<void> =>
    new Promise((resolve) => {
      if (endedMono > 0) return resolve();
      child.on('exit', () => resolve());
      child.kill('SIGKILL');
    });
  await Promise.all(leaders.map(ended));
  leaders = [];
  lines = [];
});

async function until<T>(look: () => T, what: string): Promise<NonNullable<T>> {
  for (const t0 = Date.now(); Date.now() - t0 < TIMEOUT_MS;) {
    const found = look();
    if (found !== null && found !== undefined && found !== false) return found as NonNullable<T>;
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  throw new Error(`waited for ${what} in vain: ${JSON.stringify(lines)}`);
}

let port = freePorts();
/**
 * Starts voter `i` on its own port. It joins through voter `seed`, or starts alone if that is
 * itself.
 */
function start(
  i: number,
  seed: number,
  options: NodeOptions,
  stderr: 'ignore' | 'pipe' = 'ignore',
): void {
  const at = (n: number): string => `127.0.0.1:${port + n}`;
  const child = spawn(
    process.execPath,
    [FIXTURE, `n${i}`, at(i), at(seed), JSON.stringify({ cluster: `endings-${port}`, ...options })],
    {
      stdio: ['pipe', 'pipe', stderr],
      env: { ...process.env, BELLWETHER_KEY: KEY },
    },
  );
  const leader: Leader = { name: `n${i}`, child, endedMono: 0, signal: null };
  createInterface({ input: child.stdout! }).on('line', (line) =>
    lines.push(JSON.parse(line) as Line),
  );
  child.on('exit', (_, signal) =>
    Object.assign(leader, { endedMono: Number(process.hrtime.bigint() / 1_000n) / 1_000, signal }),
  );
  leaders.push(leader);
}

/** Starts three voters, and returns the one that leads. */
async function led(options: NodeOptions, stderr: 'ignore' | 'pipe' = 'ignore'): Promise<Leader> {
  port += 10;
  for (const i of [1, 2, 3]) start(i, 1, options, stderr);
  // A voter that joins after the end of a leader might find nobody who knows the others.
  await until(() => lines.filter(({ event }) => event === 'up').length === 3, 'all members');
  const { name } = await until(() => lines.find(({ event }) => event === 'elected'), 'a leader');
  // After this time the others are candidates, and each node has renewed its sessions.
  await new Promise((resolve) => setTimeout(resolve, Math.max(300, (options.leaseMs ?? 0) / 2)));
  return leaders.find((leader) => leader.name === name)!;
}
const tell = (leader: Leader, what: string): void => void leader.child.stdin!.write(`${what}\n`);
const doing = (): Promise<Line> =>
  until(() => lines.find(({ event }) => event === 'doing'), 'the command');
const next = (after: Leader): Promise<Line> =>
  until(
    () => lines.find(({ event, name }) => event === 'elected' && name !== after.name),
    'the next leader',
  );

describe('releaseOnExit', () => {
  it.each(['throw', 'exit'])(
    'releases the name of a leader that ends by %s after the drain, not after the lease',
    async (what) => {
      const leader = await led({ releaseOnExit: true, crashDrainMs: 50, leaseMs: LONG_LEASE_MS });
      tell(leader, what);
      const began = await doing();
      const { mono } = await next(leader);
      expect(mono - began.mono).toBeGreaterThanOrEqual(50);
      expect(mono - began.mono).toBeLessThan(LONG_LEASE_MS / 2);
    },
  );

  it('is off by default, so that the lease runs out', async () => {
    const leader = await led({});
    tell(leader, 'throw');
    const began = await doing();
    const { mono } = await next(leader);
    expect(mono - began.mono).toBeGreaterThan(began.leftMs! - 50);
  });
});

/** The process ids of the companions of a process, which may have ended. Linux only. */
function companionsOf({ child }: Leader): number[] {
  const isOurs = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`of process ${child.pid} if`);
    } catch (error) {
      tolerate('ENOENT', 'ESRCH')(error);
      return false; // it has ended
    }
  };
  return readdirSync('/proc')
    .filter((name) => /^[0-9]+$/.test(name) && isOurs(name))
    .map(Number);
}
const monoMs = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

describe('the companion of a process with releaseOnExit', () => {
  const options = { releaseOnExit: true, crashDrainMs: 50, leaseMs: LONG_LEASE_MS };

  it('releases the name after the drain when the process is killed, and then ends', async () => {
    const leader = await led(options);
    expect(companionsOf(leader)).toHaveLength(1);
    const killed = monoMs();
    leader.child.kill('SIGKILL');
    const { mono } = await next(leader);
    expect(mono - killed).toBeGreaterThanOrEqual(50);
    expect(mono - killed).toBeLessThan(LONG_LEASE_MS / 2);
    await until(() => companionsOf(leader).length === 0, 'its end');
  });

  it('releases nothing while the process is only stopped', async () => {
    const leader = await led(options);
    const stopped = monoMs();
    leader.child.kill('SIGSTOP');
    const { mono } = await next(leader);
    expect(mono - stopped).toBeGreaterThan(LONG_LEASE_MS / 2);
    expect(companionsOf(leader)).toHaveLength(1);
  });

  it('cannot release the name if it is killed, too, so that the lease runs out', async () => {
    const leader = await led(options);
    const killed = monoMs();
    for (const pid of [...companionsOf(leader), leader.child.pid!]) process.kill(pid, 'SIGKILL');
    const { mono } = await next(leader);
    expect(mono - killed).toBeGreaterThan(LONG_LEASE_MS / 2);
  });

  it('ends when the node closes, and does not keep the process alive', async () => {
    const leader = await led(options);
    tell(leader, 'close');
    await until(() => leader.endedMono > 0, 'its end');
    expect(leader.signal).toBeNull();
    expect(companionsOf(leader)).toEqual([]);
  });
});

describe('a leader', () => {
  it('with `onOverrun: exit` is killed when its lease ends while its event loop is blocked', async () => {
    const leader = await led({ onOverrun: 'exit' }, 'pipe');
    let said = '';
    leader.child.stderr!.on('data', (text: Buffer) => (said += text.toString()));
    tell(leader, 'block');
    const began = await doing();
    await until(() => leader.endedMono > 0, 'its end');
    expect(leader.signal).toBe('SIGKILL');
    const overMs = leader.endedMono - (began.mono + began.leftMs!);
    expect(overMs).toBeGreaterThan(-30); // not before its lease ends
    expect(overMs).toBeLessThan(SLOW_MS);
    await until(() => said.includes('\n'), 'its last word');
    expect(said).toMatch(/^bellwether: a lease ended [0-9.]+ ms ago/);
    expect((await next(leader)).mono).toBeGreaterThan(began.mono + began.leftMs!);
  });

  it('with `onOverrun: exit` is killed even if it is blocked because nobody reads its output', async () => {
    const leader = await led({ onOverrun: 'exit' }, 'pipe');
    tell(leader, 'clog');
    await until(() => leader.endedMono > 0, 'its end');
    expect(leader.signal).toBe('SIGKILL');
  });

  it('with `onOverrun: exit` is killed before another node leads, if its job goes on after it has resigned', async () => {
    const leader = await led({ onOverrun: 'exit', drainTimeoutMs: 200 });
    tell(leader, 'ignore');
    await until(() => leader.endedMono > 0, 'its end');
    expect(leader.signal).toBe('SIGKILL');
    expect((await next(leader)).mono).toBeGreaterThan(leader.endedMono - 100);
  });

  it('without `onOverrun` goes on after its event loop was blocked, and is told how late it is', async () => {
    const leader = await led({ maxBlockMs: false });
    tell(leader, 'block');
    const began = await doing();
    const lost = await until(
      () => lines.find(({ event, name }) => event === 'lost' && name === leader.name),
      'the loss',
    );
    expect(lost.mono - began.mono).toBeGreaterThan(2_900);
    expect(lost.reason).toBe('suspended');
    expect(lost.overrunMs).toBeGreaterThan(3_000 - LEASE_MS - SLOW_MS);
    expect(Math.abs(lost.mono - lost.overrunMs! - (began.mono + began.leftMs!))).toBeLessThan(
      SLOW_MS,
    ); // the end of the lease, as it was known before
    expect(leader.endedMono).toBe(0);
  });

  it('with `onOverrun: exit` is not killed if its event loop is not blocked', async () => {
    const leader = await led({ onOverrun: 'exit' });
    await new Promise((resolve) => setTimeout(resolve, 3 * LEASE_MS));
    expect(leaders.map(({ endedMono }) => endedMono)).toEqual([0, 0, 0]);
    expect(lines.filter(({ event }) => event === 'lost')).toEqual([]);
    expect(leader.endedMono).toBe(0);
  });
});
