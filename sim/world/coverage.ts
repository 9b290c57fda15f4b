/** Events that runs count, beside `warning-CODE`. */
const NAMES = [
  'address-reused',
  'all-down',
  'blocked',
  'core-alone',
  'core-without-crashed',
  'core-without-cut',
  'core-without-deaf',
  'core-without-mute',
  'crash',
  'cut',
  'cut-one-way',
  'cut-shape',
  'datagram-to-nobody',
  'deployed',
  'disaster',
  'disk-emptied',
  'disk-flaky',
  'disk-full',
  'disk-read-only',
  'disk-restored',
  'first-leader-late',
  'disk-slow',
  'disk-stalled',
  'dns-cached',
  'dns-hides',
  'dns-partial',
  'dns-slow',
  'drift-change',
  'elected',
  'elected-while-blocked',
  'expression-changed',
  'held-failed',
  'held-suspect',
  'inbox-overflow',
  'jam-released',
  'job-outlives-lease',
  'late-network',
  'leader-crash',
  'leader-in-minority',
  'leader-paused',
  'leader-paused-past-T',
  'leader-suspended',
  'leader-suspended-past-T',
  'lease-shortened',
  'ceiling-left-out',
  'shorter-lease-rolled',
  'terms-from-fast-clock',
  'state-dir-left-out',
  'lists-edited',
  'founded-anew',
  'leave',
  'loss-undetectable',
  'lost-blocked',
  'lost-handover',
  'lost-no-quorum',
  'lost-preempted',
  'lost-released',
  'lost-shutdown',
  'lost-suspended',
  'lost-unhealthy',
  'lost-violation',
  'lower-priority-elected',
  'lying-view',
  'moved',
  'names-full',
  'not-written',
  'observer',
  'other-voters',
  'overlap',
  'part-elected',
  'part-leader',
  'part-lost',
  'part-merged',
  'paused',
  'planned-restart',
  'power-cut',
  'priority-change',
  'record-deleted',
  'record-doubtful',
  'record-found',
  'record-refused',
  'record-saved',
  'refusal',
  'refused',
  'resign',
  'restart',
  'restart-elsewhere',
  'rival-gave-up',
  'rival-refuted',
  'scaled-down',
  'scaled-up',
  'stop-killed',
  'slow-partition',
  'slow-processor',
  'slow-voter-link',
  'slow-voters-stall',
  'suspended',
  'switch-reboot',
  'tag-change',
  'tags-in-dropout',
  'terms-from-clock',
  'timed-mass-crash',
  'timed-partition',
  'twins-apart',
  'voter-restart-within-T',
  'voter-serves',
  'voter-stops',
  'voters-forced',
  'voters-installed',
  'voters-settled',
  'voters-wanted',
  'wall-step',
  'write-lost',
  'cordon',
  'cordon-rehearsed',
  'all-cordoned',
  'reboot-allowed',
  'reboot-refused',
  'stop-together',
  'stop-with-quorum',
] as const;
/** Marks whose names end in the code of a warning, the outcome of a run, or that of a lock. */
const FAMILIES = ['warning-', 'run-', 'lock-', 'control-'] as const;
export type Mark = (typeof NAMES)[number] | `${(typeof FAMILIES)[number]}${string}`;

export const isMark = (name: string): name is Mark =>
  (NAMES as readonly string[]).includes(name) || FAMILIES.some((family) => name.startsWith(family));

/**
 * Counts how often each rare situation ("mark") occurred. The counts show what a run has tested.
 */
export class Marks {
  readonly #counts = new Map<string, number>();

  hit(name: Mark, by = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + by);
  }

  of(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  /** By name, sorted. */
  get all(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}
