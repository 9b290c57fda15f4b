import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { withoutConsents } from '../../support/consents.ts';
import { type Host, Lan, needsHosts } from '../../support/hosts.ts';
import { ROOT } from '../../support/source.ts';
import { WAIT_MS } from '../../support/wait.ts';

withoutConsents();

const README = readFileSync(join(ROOT, 'README.md'), 'utf8');
const SERVICE = /Save this as `job\.mjs`:\n\n```js\n([\s\S]*?)```/.exec(README)![1]!;
const [, ...MACHINES] = /^node job\.mjs (app.+)$/m.exec(README)![0].split(' ').slice(1) as [
  string,
  ...string[],
];

const KEY = randomBytes(32).toString('base64url');

/**
 * The longest takeover with the default times (2.6 s), the two seconds between two reports, and an
 * allowance for a busy machine.
 */
const TAKEOVER_MS = 5_500;

/** Two processes' lines may be read in the wrong order if they were written within this time. */
const READING_MS = 50;

/**
 * From when a machine prints that it leads until it prints that it no longer does, or until its
 * process ends.
 */
interface Tenure {
  readonly machine: string;
  readonly fromMs: number;
  toMs: number;
}

/** One machine on which the README's service is installed. */
class Machine {
  readonly host: Host;
  readonly folder: string;
  readonly printed: string[] = [];
  readonly tenures: Tenure[] = [];
  /** When it printed a report. */
  readonly workedMs: number[] = [];
  process: ChildProcess | null = null;

  constructor(host: Host, folder: string) {
    this.host = host;
    this.folder = folder;
    mkdirSync(join(folder, 'node_modules'), { recursive: true });
    // `npm install` of a folder makes such a link, too.
    symlinkSync(ROOT, join(folder, 'node_modules', 'bellwether'));
    writeFileSync(join(folder, 'job.mjs'), SERVICE);
    writeFileSync(join(folder, 'cluster.key'), KEY, { mode: 0o600 });
  }

  start(): void {
    const { name, namespace } = this.host;
    const command = `hostname ${name}; exec '${process.execPath}' job.mjs ${MACHINES.join(' ')}`;
    this.process = spawn(
      'ip',
      ['netns', 'exec', namespace, 'unshare', '--uts', 'sh', '-c', command],
      {
        cwd: this.folder,
        env: { ...process.env, HOME: this.folder },
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    for (const stream of [this.process.stdout!, this.process.stderr!])
      createInterface({ input: stream }).on('line', (line) => {
        this.printed.push(line);
        if (line.startsWith('report for ')) this.workedMs.push(performance.now());
        if (line.startsWith(`${name} leads 'report'`))
          this.tenures.push({ machine: name, fromMs: performance.now(), toMs: Infinity });
        if (line.startsWith(`${name} stops leading 'report'`)) this.#endTenure();
      });
  }

  #endTenure(): void {
    const tenure = this.tenures.at(-1);
    if (tenure?.toMs === Infinity) tenure.toMs = performance.now();
  }

  /** @returns The exit code, or the signal that ended it. */
  async stop(signal: NodeJS.Signals): Promise<number | string> {
    const ended = once(this.process!, 'close');
    this.process!.kill(signal);
    const [code, by] = (await ended) as [number | null, string | null];
    this.process = null;
    this.#endTenure();
    return code ?? by!;
  }
}

let lan: Lan;
let folder: string;
let machines: Machine[] = [];

beforeEach((context) => {
  needsHosts(context);
  lan = new Lan();
  folder = mkdtempSync(join(tmpdir(), 'bw-scratch-readme-'));
  machines = MACHINES.map((name, i) => new Machine(lan.host(name, i + 1), join(folder, name)));
  // As on Debian, each host knows its own name only as 127.0.1.1.
  for (const { host } of machines)
    host.writeHostsFile(
      machines.map(
        (other) => `${other.host === host ? '127.0.1.1' : other.host.address} ${other.host.name}`,
      ),
    );
});
afterEach(async () => {
  await Promise.all(
    machines.filter(({ process }) => process !== null).map((machine) => machine.stop('SIGKILL')),
  );
  lan?.remove();
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
});

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function until(what: string, isSo: () => boolean): Promise<void> {
  for (const endMs = performance.now() + 20_000; !isSo(); await pause(20))
    if (performance.now() > endMs)
      throw new Error(
        `waited in vain until ${what}:\n${machines.map(({ host, printed }) => `${host.name}:\n  ${printed.join('\n  ')}`).join('\n')}`,
      );
}

it('the service in the README works on one machine at a time, even during a crash, a restart and a rolling deployment', async () => {
  const working = (): Machine => machines.find(({ tenures }) => tenures.at(-1)?.toMs === Infinity)!;
  const isMember = ({ host, printed }: Machine): boolean =>
    printed.includes(`${host.name} is a member of the cluster`);
  const restart = async (machine: Machine): Promise<void> => {
    expect(await machine.stop('SIGTERM'), `${machine.host.name} ends well`).toBe(0);
    machine.printed.length = 0;
    machine.start();
    await until(`${machine.host.name} is a member again`, () => isMember(machine));
    await pause(2_000);
  };

  for (const machine of machines) machine.start();
  await until(
    'all are members and one works',
    () => machines.every(isMember) && machines.some(({ workedMs }) => workedMs.length > 0),
  );
  await pause(2_000);

  // The machine that leads fails for good. Then the next leader is restarted.
  const first = working();
  first.host.plug(false);
  await first.stop('SIGKILL');
  await pause(6_000);
  await restart(working());

  // A new machine with an empty disk replaces the first one. Then all are restarted one after the
  // other.
  first.host.plug(true);
  rmSync(join(first.folder, '.local/state/job'), { recursive: true });
  first.printed.length = 0;
  first.start();
  await until('the new machine is a member', () => isMember(first));
  await pause(3_000);
  for (const machine of machines) await restart(machine);

  const tenures = machines
    .flatMap((machine) => machine.tenures)
    .sort((a, b) => a.fromMs - b.fromMs);
  const worked = machines.flatMap(({ workedMs }) => workedMs).sort((a, b) => a - b);
  const gaps = worked.slice(1).map((atMs, i) => Math.round(atMs - worked[i]!));
  const story = `${tenures.map(({ machine }) => machine).join(', then ')}; at most ${Math.max(...gaps)} ms without work`;
  for (const [i, { machine, fromMs }] of tenures.slice(1).entries())
    expect(fromMs, `${machine} leads beside ${tenures[i]!.machine}: ${story}`).toBeGreaterThan(
      tenures[i]!.toMs - READING_MS,
    );
  expect(Math.max(...gaps), story).toBeLessThan(TAKEOVER_MS);

  expect(tenures.length, story).toBeGreaterThan(2);
}, 120_000);

/** Runs the README's command for the status on a machine. */
async function statusOn({ host, folder }: Machine): Promise<string> {
  const [, words] = /^npx bellwether (status .*)$/m.exec(README)!;
  const [, withKey] = /`status` also needs `(.+?)`/.exec(README)!;
  const command = `hostname ${host.name}; '${process.execPath}' '${ROOT}/dist/cli/main.js' ${words} ${withKey}`;
  const args = ['netns', 'exec', host.namespace, 'unshare', '--uts', 'sh', '-c', command];
  return (await promisify(execFile)('ip', args, { cwd: folder })).stdout;
}

it("the README's command shows the status on each machine, even if its own name is unknown there", async () => {
  for (const { host } of machines)
    host.writeHostsFile(
      machines.flatMap((other) =>
        other.host === host ? [] : `${other.host.address} ${other.host.name}`,
      ),
    );
  for (const machine of machines) machine.start();
  await until('one works', () => machines.some(({ workedMs }) => workedMs.length > 0));
  for (const machine of machines)
    await expect
      .poll(() => statusOn(machine), { timeout: WAIT_MS })
      .toMatch(/^ok: 3 of 3 voters[^]*^report /m);
});
