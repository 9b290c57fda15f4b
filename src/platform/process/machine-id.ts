import { readFile, readlink } from 'node:fs/promises';
import { hostname, networkInterfaces } from 'node:os';
import { machineId } from '../../common/machines.ts';

/**
 * Returns an id that all processes of this machine share, and no other machine has.
 *
 * `/etc/machine-id` would not do, because machines that were cloned from one image have the same.
 * Linux draws its boot id at each start. A container with a network of its own counts as a machine,
 * as a virtual machine does.
 */
export async function detectMachine(): Promise<number> {
  const marks = await kernelMarks().catch(hardwareAddresses);
  // Clones of a running machine's snapshot have the same boot id.
  return machineId([hostname(), ...marks].join(), 'detected');
}

async function kernelMarks(): Promise<readonly string[]> {
  const boot = await readFile('/proc/sys/kernel/random/boot_id', 'utf8');
  return [boot, await readlink('/proc/self/ns/net')];
}

function hardwareAddresses(): readonly string[] {
  try {
    const infos = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
    return [...new Set(infos.map(({ mac }) => mac))].sort();
  } catch {
    return []; // a sandbox may hide the interfaces
  }
}
