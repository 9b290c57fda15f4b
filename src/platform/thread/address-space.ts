import { readFileSync } from 'node:fs';

/** How many megabytes of addresses `ulimit -v` leaves this process. Infinity if that is not known. */
export function freeAddressSpaceMb(): number {
  try {
    const limit = /^Max address space +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'));
    if (limit === null) return Infinity;
    const used = /^VmSize:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'));
    return (Number(limit[1]) / 1_024 - Number(used?.[1] ?? 0)) / 1_024;
  } catch {
    return Infinity; // only Linux has these files, and the permission model may hide them
  }
}
