import { type Plan, type Step, isScenario } from '../plan/plan.ts';
import { cutFault } from '../timeline/cut-fault.ts';
import type { Hit } from '../world/hit.ts';
import { counted, inWords } from './numbers.ts';

/* What the steps of a scenario really did, in words. It may not be what their author meant. */

/** "at 20 seconds: crash n3 (the leader)", "at 20 seconds: link n1–n2 is cut; n3 leads". */
export function hitText(hit: Hit, { nodes, steps, elections }: Plan): string {
  const { atUs, step, leader, node, links, hadEffect } = hit;
  const label = (name: string): string => (name === leader ? `${name} (the leader)` : name);
  const spare = steps.some((one) => one.do === 'overlap') ? [{ name: `n${nodes.length + 1}` }] : [];
  const cluster = [...nodes, ...spare];
  const labelled = cluster.map((one) => ({ ...one, name: label(one.name) }));
  const cutText = (kind: Parameters<typeof cutFault>[1]): string => {
    const plain = cutFault(links, kind, cluster).text;
    // In a list of links, the leader's label would repeat.
    return plain.startsWith('links ') ? plain : cutFault(links, kind, labelled).text;
  };
  const what =
    step.do === 'cut' && links.length > 0
      ? cutText(step.degradation ?? step.kind)
      : `${verbOf(step)}${node === null ? '' : ` ${label(node)}`}`;
  const isTold = step.do === 'heal' || what.includes('(the leader)');
  const who = isTold || elections.length === 0 ? '' : `; ${leader ?? 'nobody'} leads`;
  return `at ${inWords(atUs)}: ${what}${hadEffect ? '' : ', without effect'}${who}`;
}

function verbOf(step: Step): string {
  if (step.do === 'pause' && step.why === 'blocked') return 'block';
  if (step.do === 'cut' && step.degradation !== undefined) return 'degrade';
  return step.do === 'resign' && step.reason === 'handover' ? 'handover' : step.do;
}

/** Says so if `duration` has ended a fault of a scenario before its time. */
export function cutShortText(hits: readonly Hit[], plan: Plan): string | null {
  if (!isScenario(plan)) return null;
  const lastHeal = hits.findLastIndex(({ step }) => step.do === 'heal');
  const endUsOf = ({ atUs, step }: Hit): number => atUs + lengthUsOf(step);
  const short = hits.filter(
    (hit, i) =>
      hit.hadEffect && endUsOf(hit) > plan.calmUs && (hit.step.do !== 'cut' || i > lastHeal),
  );
  if (short.length === 0) return null;
  const last = short.reduce((most, hit) => (endUsOf(hit) > endUsOf(most) ? hit : most));
  const others = short.length === 1 ? '' : `, and so were ${short.length - 1} more`;
  return `the fault at ${inWords(last.atUs)} was cut short from ${inWords(lengthUsOf(last.step))} to ${inWords(plan.calmUs - last.atUs)}${others}; to play all of it, set "duration": "${Math.ceil(endUsOf(last) / 1e6)}s"`;
}

function lengthUsOf(step: Step): number {
  if (step.do === 'cut' && step.isOpen === true) return 0;
  return 'forUs' in step ? step.forUs : 'downUs' in step ? step.downUs : 0;
}

/** What a finished run of a scenario has left out of it. */
export function omissionsOf(hits: readonly Hit[], plan: Plan): string[] {
  const cutShort = cutShortText(hits, plan);
  const missed = isScenario(plan) ? plan.steps.length - hits.length : 0;
  const never = `${missed} of ${plan.steps.length} steps never happened: their time or event did not come within "duration"`;
  return [...(cutShort === null ? [] : [cutShort]), ...(missed > 0 ? [never] : [])];
}

/** Says so if the step `handover` has done what the call of that name would not. */
export function handoverWarnings(hits: readonly Hit[]): string[] {
  const [first, ...others] = hits.filter(({ rejection }) => rejection !== undefined);
  if (first === undefined) return [];
  const more =
    others.length === 0 ? '' : `; the same holds for ${counted(others.length, 'later handover')}`;
  return [
    `at ${inWords(first.atUs)} the step made ${first.node} resign, but a real handover() would reject with ERR_HANDOVER and keep the lease, because ${first.rejection}${more}`,
  ];
}
