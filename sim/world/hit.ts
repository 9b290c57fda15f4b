import type { Step } from '../plan/plan.ts';

/** A step as it happened, with names in the place of its roles. */
export interface Hit {
  readonly atUs: number;
  readonly step: Step;
  /** Who led at that moment. */
  readonly leader: string | null;
  /** The node of a step that has one. */
  readonly node: string | null;
  /** The directed links of a cut, by machine index. */
  readonly links: readonly (readonly [from: number, to: number])[];
  /** False if the step changed nothing, such as the crash of a node that was down. */
  readonly hadEffect: boolean;
  /** For a handover: why the real call would have rejected. */
  readonly rejection?: string | undefined;
}
