import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type Socket, connect } from 'node:net';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { onHost, quoted } from './host.ts';
import type { Port } from './qemu.ts';

const LIMIT_S = 300;
/** A guest that hangs cannot keep its own limits. The host waits this many times as long. */
const SLOWEST = 30;
const BOOT_MS = 20 * 60_000;

/** Runs scripts in a guest as root. All limits are in seconds of the guest's clock. */
export class Guest {
  readonly #socket: Socket;
  readonly #folder: string;
  readonly #waiting = new Map<string, (code: string, output: string) => void>();

  private constructor(socket: Socket, folder: string) {
    this.#socket = socket;
    this.#folder = folder;
    createInterface({ input: socket })
      .on('error', () => socket.destroy())
      .on('line', (line) => {
        const [id = '', code = '', output = ''] = line.split(' ');
        this.#waiting.get(id)?.(code, Buffer.from(output, 'base64').toString().trim());
      });
    socket.on('close', () => this.#waiting.forEach((answer) => answer('none', this.#ended)));
  }

  /** @returns Null if no QEMU listens in this folder. */
  static async at(folder: string, port: Port): Promise<Guest | null> {
    const socket = connect(join(folder, `${port}.sock`));
    return once(socket, 'connect').then(
      () => new Guest(socket, folder),
      () => null,
    );
  }

  /** Runs a bash script in /root, up to its first failure. @returns Both of its outputs. */
  run(script: string, limitS = LIMIT_S): Promise<string> {
    const limited = `exec timeout --verbose --kill-after 5 ${limitS} bash -ec ${quoted(script)}`;
    return this.#send(limited, limitS * SLOWEST * 1_000).catch((error: Error) => {
      throw new Error(`${script.trim()}\n${error.message}`);
    });
  }

  /** Waits until the last command of `condition` succeeds. */
  async until(what: string, condition: string, limitS = LIMIT_S): Promise<void> {
    const script = `until said=$(exec 2>&1; ${condition}\n); do
      ((SECONDS < ${limitS})) || { echo "$said"; exit 1; }; sleep 2; done`;
    await this.run(script, limitS + 60).catch((error: Error) => {
      throw new Error(`waited in vain for ${what}: ${error.message}`);
    });
  }

  /** For small files. */
  async write(path: string, text: string): Promise<void> {
    await this.run(
      `mkdir -p ${quoted(dirname(path))}; printf %s ${quoted(text)} > ${quoted(path)}`,
    );
  }

  /** Copies files or folders of the host into the folder `to`. One copy may run at a time. */
  async copy(from: string, names: readonly string[], to: string): Promise<void> {
    const inbox = quoted(join(this.#folder, 'inbox.img'));
    await onHost(`tar -c ${names.map(quoted).join(' ')} 1<> ${inbox}`, from);
    await this.run(`mkdir -p ${to}; blockdev --flushbufs /dev/vdb; tar -xmf /dev/vdb -C ${to}`);
  }

  /** Asks again and again, because what is sent before the guest listens is lost. */
  async booted(formerId = ''): Promise<string> {
    for (const endMs = Date.now() + BOOT_MS; Date.now() < endMs; await sleep(1_000)) {
      if (this.#socket.destroyed) throw new Error(this.#ended);
      const id = await this.#send('cat /proc/sys/kernel/random/boot_id', 10_000).catch(() => null);
      if (id !== null && id !== formerId) return id;
    }
    throw new Error(`the guest has not booted; see ${join(this.#folder, 'qemu.log')}`);
  }

  async reboot(): Promise<void> {
    const id = await this.booted();
    await this.run('(sleep 2; systemctl reboot) &');
    await this.booted(id);
  }

  get #ended(): string {
    return `QEMU has ended:\n${readFileSync(join(this.#folder, 'qemu.log'), 'utf8').slice(-2_000)}`;
  }

  #send(script: string, limitMs: number): Promise<string> {
    if (this.#socket.destroyed) return Promise.reject(new Error(this.#ended));
    const id = randomUUID();
    return new Promise((resolve, reject) => {
      const answer = (code: string, output: string): void => {
        clearTimeout(timer);
        this.#waiting.delete(id);
        if (code === '0') resolve(output);
        else reject(new Error(`${output}\nexit code: ${code}`));
      };
      const timer = setTimeout(() => answer('none', 'The guest does not answer.'), limitMs);
      this.#waiting.set(id, answer);
      this.#socket.write(`${id} ${Buffer.from(script).toString('base64')}\n`);
    });
  }
}
