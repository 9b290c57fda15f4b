import type { Row } from '../../support/table.ts';

/** What one voter uses, and what became of the leases meanwhile. */
export interface Load {
  /** Percent of one core. */
  readonly cpu: number;
  /** Megabytes. */
  readonly memory: number;
  /** Sent and received, in each second. */
  readonly packets: number;
  readonly bytesSent: number;
  readonly held: number;
  readonly lost: number;
}

export function rowsOf(loads: readonly Load[], memoryLabel: string): Row[] {
  const row = (label: string, of: keyof Load, unit = ''): Row => ({
    label,
    cells: loads.map((load) => ({ value: load[of], unit })),
  });
  return [
    { ...row('CPU of a voter', 'cpu', '%'), chart: true },
    row(memoryLabel, 'memory', 'MB'),
    { ...row('Packets sent and received', 'packets', '/s'), chart: true },
    row('Bytes sent', 'bytesSent', 'B/s'),
    row('Leases held at the end', 'held'),
    row('Leases lost', 'lost'),
  ];
}
