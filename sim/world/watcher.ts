import type { ElectionChange } from '../../src/election/host.ts';
import type { PartitionChange } from '../../src/election/per-partition/partition-claim.ts';
import type { MembershipChange } from '../../src/membership/host.ts';
import type { Degradation } from '../kernel/degraded-links.ts';
import type { CutKind } from '../plan/plan.ts';
import type { Machine } from './machine.ts';

/** What a line of the story says, as data. It is no part of the trace. */
export interface Detail {
  readonly change?: MembershipChange | ElectionChange;
  readonly partChange?: PartitionChange;
  /** The links of a cut, by machine index. Its healing names the same list. */
  readonly links?: readonly (readonly [from: number, to: number])[];
  readonly cutKind?: CutKind | Degradation;
  readonly ratePpm?: number;
  /** What a reader is told in place of the line's text, which is part of the trace's hash. */
  readonly words?: string;
}

/** Follows a world without changing it. */
export interface Watcher {
  /** Called with each line of the story. */
  told(kind: string, machine: Machine | null, text: string, detail: Detail | undefined): void;
  /** Called after each transition of a node, and when its machine's clocks have changed. */
  touched(machine: Machine): void;
}
