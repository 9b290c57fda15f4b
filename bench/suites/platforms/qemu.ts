import { spawn } from 'node:child_process';
import { mkdirSync, openSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { atExit } from '../../support/scratch.ts';
import { guestDisk } from './debian.ts';

export interface Machine {
  readonly memoryMb?: number;
  /** Only with the real clock. The other one has one CPU. */
  readonly cpus?: number;
  /**
   * By default, the guest's clock advances by a nanosecond for each instruction, and in real time
   * while it is idle. A slow or busy host then makes the run longer, and lets no lease expire.
   */
  readonly clock?: 'instructions' | 'real';
}

/** The second port is for a person, beside a running suite. */
export type Port = 'suite' | 'console';

/**
 * Starts a guest without a network card, whose disk forgets all changes when it ends.
 *
 * @param folder Gets the sockets of the ports, `inbox.img` and `qemu.log`.
 * @param isKept Whether it outlasts this process.
 * @returns A function that ends it.
 */
export async function startQemu(
  folder: string,
  { memoryMb = 4_096, cpus = 1, clock = 'instructions' }: Machine,
  isKept: boolean,
): Promise<() => void> {
  const disk = await guestDisk();
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(join(folder, 'inbox.img'), '');
  truncateSync(join(folder, 'inbox.img'), 4 * 2 ** 30);
  const port = (name: Port): string =>
    `-chardev socket,id=${name},path=${name}.sock,server=on,wait=off ` +
    `-device virtserialport,chardev=${name},name=${name}`;
  const flags = [
    `-accel tcg,tb-size=1024 -cpu Nehalem -m ${memoryMb} -nodefaults -nic none -display none`,
    clock === 'real' ? `-smp ${cpus}` : '-icount shift=0,sleep=on',
    `-serial stdio -device virtio-rng-pci -device virtio-serial`,
    port('suite'),
    port('console'),
  ].flatMap((line) => line.split(' '));
  const kernel = 'root=/dev/vda rw console=ttyS0 quiet mitigations=off init_on_alloc=0 norandmaps';
  const command = [
    isKept ? [] : ['setpriv', '--pdeathsig', 'KILL'], // also if the suite is killed
    ['qemu-system-x86_64', ...flags],
    ['-kernel', `${disk}/vmlinuz`, '-initrd', `${disk}/initrd.img`, '-append', kernel],
    ['-drive', `file=${disk}/root.img,format=raw,if=virtio,snapshot=on`],
    ['-drive', 'file=inbox.img,format=raw,if=virtio,readonly=on'],
  ].flat();
  const log = openSync(join(folder, 'qemu.log'), 'w');
  const child = spawn(command[0]!, command.slice(1), {
    cwd: folder,
    detached: true,
    stdio: ['ignore', log, log],
  });
  const end = (): void => void child.kill('SIGKILL');
  if (!isKept) atExit(end);
  return end;
}
