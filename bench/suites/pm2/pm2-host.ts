import { execFile } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { siblingPorts } from '../../../src/common/names/siblings.ts';
import type { Host } from '../../../test/support/hosts.ts';

const PORT = 7946;

/** A host with a pm2 daemon of its own, which runs `worker.mjs` in cluster mode. */
export class Pm2Host {
  readonly name: string;
  readonly #host: Host;
  readonly #folder: string;
  readonly #pm2: string;
  #workers = 0;

  constructor(host: Host, folder: string, pm2: string, worker: string, key: string) {
    this.name = host.name;
    this.#host = host;
    this.#folder = folder;
    this.#pm2 = pm2;
    mkdirSync(join(folder, 'node_modules'), { recursive: true });
    symlinkSync(process.cwd(), join(folder, 'node_modules', 'bellwether'));
    writeFileSync(join(folder, 'worker.mjs'), worker);
    writeFileSync(join(folder, 'cluster.key'), key, { mode: 0o600 });
  }

  /** The first command starts the daemon, which keeps this host's name and network. */
  async pm2(...args: string[]): Promise<void> {
    const named = ['unshare', '--uts', 'sh', '-c', `hostname ${this.name}; exec "$@"`, 'sh'];
    const env = { PM2_HOME: join(this.#folder, 'pm2'), PM2_DISABLE_VERSION_CHECK: 'true' };
    await promisify(execFile)(
      'ip',
      ['netns', 'exec', this.#host.namespace, ...named, this.#pm2, ...args],
      { cwd: this.#folder, env: { ...process.env, ...env } },
    );
  }

  async start(workers: number, args: readonly string[]): Promise<void> {
    this.#workers = workers;
    await this.pm2('start', 'worker.mjs', '-i', String(workers), '--', ...args);
  }

  async scale(workers: number): Promise<void> {
    this.#workers = workers;
    await this.pm2('scale', 'worker', String(workers));
    for (let tries = 0; tries < 240 && !this.isComplete; tries += 1) await sleep(250);
  }

  /** Resolves when the processes have closed their sockets. pm2 starts new ones. */
  async kill(pids: ReadonlySet<number>): Promise<void> {
    for (const pid of pids) process.kill(pid, 'SIGKILL');
    while ([...this.#owners.values()].some((pid) => pids.has(pid))) await sleep(50);
  }

  /** The process that votes for this machine. */
  get portHolder(): number | null {
    return this.#owners.get(PORT) ?? null;
  }

  /** Whether each worker has a port, and one of them the machine's. */
  get isComplete(): boolean {
    const owners = this.#owners;
    return owners.has(PORT) && new Set(owners.values()).size === this.#workers;
  }

  /** The nodes' ports → their processes. */
  get #owners(): ReadonlyMap<number, number> {
    const ports = [PORT, ...siblingPorts(PORT)];
    const sockets = [...this.#host.run('ss -Hulnp').matchAll(/:(\d+) .*pid=(\d+)/g)];
    const owners = sockets.map(([, port, pid]) => [Number(port), Number(pid)] as const);
    return new Map(owners.filter(([port]) => ports.includes(port)));
  }
}
