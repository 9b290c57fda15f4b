import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { machineId } from '../../common/machines.ts';
import { interfaceAddresses } from '../network/interfaces.ts';

/**
 * Returns an id that all processes of this machine share, and no other machine has.
 *
 * `/etc/machine-id` would not do, because machines that were cloned from one image have the same.
 * Linux draws its boot id at each start. A container with a network of its own counts as a machine,
 * as a virtual machine does.
 */
export function detectMachine(): number {
  const marks = kernelMarks() ?? hardwareAddresses();
  // Clones of a running machine's snapshot have the same boot id.
  return machineId([hostname(), ...marks].join(), 'detected');
}

/** The kernel answers from memory, in less time than a call of the thread pool takes. */
function kernelMarks(): readonly string[] | null {
  try {
    return [
      readFileSync('/proc/sys/kernel/random/boot_id', 'utf8'),
      readlinkSync('/proc/self/ns/net'),
    ];
  } catch {
    return null;
  }
}

const hardwareAddresses = (): readonly string[] =>
  [...new Set(interfaceAddresses().map(({ mac }) => mac))].sort();
