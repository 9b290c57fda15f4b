import { isFleet } from '../../sim/plan/plan.ts';
import type { Scenario as AnyScenario } from '../../sim/scenario/scenario-schema.ts';
import { type Named, planOfScenario } from '../../sim/scenario/scenario.ts';
import type { Fault } from '../../src/admin/page/timeline.ts';
import { parseDurationUs } from '../../src/common/text/duration.ts';

/** A scenario with the defaults filled in that the playground needs. */
export type Scenario = AnyScenario & {
  readonly [Key in 'name' | 'question' | 'nodes' | 'duration']-?: NonNullable<AnyScenario[Key]>;
};
export type Step = NonNullable<Scenario['steps']>[number];

/** The simulator starts again from 0 after each edit, so a run must stay short enough for that. */
const PLAY_MS = 30 * 60_000;
const DAY_MS = 24 * 3_600_000;
/** The length of a pause that has not been ended yet. */
export const UNTIL_UNDONE = '1h';

const msOf = (duration: string): number => parseDurationUs(duration)! / 1_000;
const durationOf = (ms: number): string => `${Number((ms / 1_000).toFixed(6))}s`;

/** The steps that cause each kind of fault, and end it after their `for`. */
const LASTING: Partial<Record<Fault['kind'], readonly Step['do'][]>> = {
  cut: ['partition', 'isolate', 'cut', 'cut-links'],
  degraded: ['degrade'],
  paused: ['pause', 'suspend', 'block'],
};

export function blankScenario(nodes: number, voters: number): Scenario {
  const question = 'Does the cluster survive the faults from the playground?';
  return { name: 'playground', question, nodes, voters, duration: '1s' };
}

/**
 * A scenario with the user's edits. It is the playground's only state: the page shows a run of it,
 * so the command line repeats what the page showed.
 */
export class Script {
  readonly original: Scenario;
  readonly steps: readonly Step[];
  readonly isEdited: boolean;

  private constructor(original: Scenario, steps: readonly Step[], isEdited: boolean) {
    this.original = original;
    this.steps = steps;
    this.isEdited = isEdited;
  }

  /** @throws ScenarioError */
  static of(json: unknown): Script {
    const { name, question, plan } = planOfScenario(json);
    const defaults = { nodes: plan.nodes.length, duration: durationOf(plan.calmUs / 1_000) };
    const scenario = { name, question, ...defaults, ...(json as object) } as Scenario;
    // Repetitions would otherwise go on for as long as the playground runs.
    const steps = (scenario.steps ?? []).map((step) =>
      step.every === undefined ? step : { ...step, until: step.until ?? scenario.duration },
    );
    return new Script(scenario, steps, false);
  }

  get nodeCount(): number {
    const { nodes } = this.original;
    return typeof nodes === 'number' ? nodes : nodes.length;
  }

  get #names(): string[] {
    const { nodes } = this.original;
    const list = typeof nodes === 'number' ? [] : nodes;
    return Array.from({ length: this.nodeCount }, (_, i) => list[i]?.name ?? `n${i + 1}`);
  }

  get horizonMs(): number {
    return Math.min(DAY_MS, msOf(this.original.duration) + PLAY_MS);
  }

  /** When the first step with a time happens; 0 if there is none. */
  get firstStepMs(): number {
    const timesMs = this.steps.flatMap(({ at }) => (at === undefined ? [] : msOf(at)));
    return timesMs.length === 0 ? 0 : Math.min(...timesMs);
  }

  /** The run that the playground shows. Its faults never end by themselves. */
  toNamed(): Named {
    const duration = durationOf(this.horizonMs);
    return planOfScenario({ ...this.original, steps: [...this.steps], duration });
  }

  with(atMs: number, steps: readonly Step[]): Script {
    const timed = steps.map((step) => ({ at: durationOf(atMs), ...step }));
    return new Script(this.original, [...this.steps, ...timed], true);
  }

  /**
   * Ends a fault at `atMs`.
   *
   * @param all The faults of the run, to tell apart those that began together.
   * @returns Null if no single step is its cause.
   */
  without(fault: Fault, all: readonly Fault[], atMs: number): Script | null {
    const [node = ''] = fault.nodes;
    if (node === '') return null; // the whole network is a setting, and no step
    const isSpare = !this.#names.includes(node);
    if (fault.kind === 'down') return isSpare ? null : this.with(atMs, [{ do: 'start', node }]);
    if (fault.ratePpm !== undefined) return this.with(atMs, [{ do: 'drift', node, rate: '0%' }]);
    const together = all.filter(
      ({ kind, fromMs, nodes }) =>
        kind === fault.kind && fromMs === fault.fromMs && nodes.length > 0,
    );
    const causes = this.steps.filter(
      (step) =>
        LASTING[fault.kind]?.includes(step.do) === true &&
        step.after === undefined &&
        step.every === undefined &&
        msOf(step.at ?? '0s') === fault.fromMs,
    );
    if (causes.length !== together.length) return null;
    const cause = causes[together.indexOf(fault)];
    const ended = { ...cause, for: durationOf(atMs - fault.fromMs) } as Step;
    const steps = this.steps.map((step) => (step === cause ? ended : step));
    return new Script(this.original, steps, true);
  }

  /** The scenario up to `nowMs`, or to its last step. The simulator ends all faults after that. */
  toFile(nowMs: number): Scenario {
    const { original } = this;
    if (!this.isEdited && nowMs <= msOf(original.duration)) return original;
    const lastMs = this.steps.reduce((most, { at = '0s' }) => Math.max(most, msOf(at)), nowMs);
    const wholeSecondMs = 1_000 * (Math.floor(lastMs / 1_000) + 1);
    const endMs = Math.min(DAY_MS, Math.max(msOf(original.duration), wholeSecondMs));
    const steps = this.steps.map((step) =>
      'for' in step && step.for === UNTIL_UNDONE && endMs < msOf(UNTIL_UNDONE)
        ? { ...step, for: durationOf(endMs - msOf(step.at ?? '0s')) }
        : step,
    );
    // The answer and the expectations were about the original faults.
    const { $schema: _schema, answer: _answer, marks: _marks, ...settings } = original;
    return {
      ...settings,
      name: /^playground$|-edited$/.test(original.name) ? original.name : `${original.name}-edited`,
      steps,
      duration: durationOf(endMs),
      // Without any expectation, the simulator would add faults of its own at the end.
      expect: [{ measure: 'tenures', atLeast: isFleet(this.toNamed().plan) ? 0 : 1 }],
    };
  }
}
