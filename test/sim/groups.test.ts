import { describe, expect, it } from 'vitest';
import { runPlan, tellRun } from '../../sim/index.ts';
import { hitText } from '../../sim/run/hits.ts';
import { scenarioOfPlan } from '../../sim/scenario/scenario-of-plan.ts';
import { planOfScenario } from '../../sim/scenario/scenario.ts';
import { recordPlan } from '../../sim/timeline/record-plan.ts';

const NODES = [
  { name: 'a1', group: 'east', priority: 9 },
  { name: 'a2', group: 'east' },
  { name: 'b1', group: 'west' },
  { name: 'b2', group: 'west' },
  { name: 'n1' },
];
const BASE = { preset: 'loopback', nodes: NODES, duration: '3s', expect: [{ measure: 'tenures' }] };
const planWith = (step: object, more = {}) =>
  planOfScenario({ ...BASE, steps: [{ at: '2s', ...step }], ...more }).plan;
const LOSS = { do: 'degrade', loss: '5%' };

describe('a step that names nodes and groups', () => {
  it.each<[object, string]>([
    [{ do: 'crash', node: 'n1' }, 'crash n1'],
    [{ do: 'crash', node: 'west' }, 'crash b1, crash b2'],
    [{ do: 'block', node: 'west', for: '1ms' }, 'block b1, block b2'],
    [{ do: 'partition', sides: ['west', ['east', 'n1']] }, 'west is cut off from east and n1'],
    [{ do: 'partition', sides: ['b1', ['west', 'rest']] }, 'b1 is cut off from east, b2 and n1'],
    [
      { do: 'partition', sides: ['leader', ['east', 'west', 'n1']] },
      'a1 is cut off from a2, west and n1',
    ],
    [{ do: 'cut', sides: ['east', 'west'] }, 'no direct links: east | west'],
    [{ do: 'isolate', node: 'west' }, 'west is cut off from east and n1'],
    [{ do: 'isolate', node: 'west', oneWay: true }, 'west cannot send to east and n1'],
    [{ do: 'isolate', node: 'west', oneWay: 'deaf' }, 'east and n1 cannot send to west'],
    [{ do: 'cut-links', links: [['west', 'n1']] }, 'west cannot send to n1'],
    [{ do: 'cut-links', links: [['west', 'west']] }, 'link b1–b2 is cut'],
    [
      { ...LOSS, node: 'east', peer: 'west' },
      'the links between east and west have 5% loss each way',
    ],
    [{ ...LOSS, node: 'n1', peer: 'west' }, 'the links between west and n1 have 5% loss each way'],
    [{ ...LOSS, node: 'west', direction: 'in' }, '5% loss from east and n1 to west'],
    [{ ...LOSS, node: 'b1', peer: 'west' }, 'link b1–b2 has 5% loss each way'],
  ])('%j does and says: %s', (step, text) => {
    const plan = planWith(step);
    const { hits, verdict, traceHash } = runPlan(plan);
    const told = hits.map((hit) =>
      hitText(hit, plan).replace(/^at .*?: |; a1 leads| \(the leader\)/g, ''),
    );
    expect([verdict, told.join(', ')]).toEqual(['pass', text]);
    const kept = JSON.stringify(scenarioOfPlan(plan, 'again', 'Is it the same?'));
    expect(runPlan(planOfScenario(JSON.parse(kept)).plan).traceHash).toBe(traceHash);
  });

  it.each([
    ['b2', 'b2'],
    ['west', 'b1'],
    ['east', 'a2'],
  ])('hands over to %s', (to, successor) => {
    const plan = planWith({ do: 'handover', node: 'leader', to });
    expect(runPlan(plan).ledBy).toEqual(['a1', successor]);
    expect(scenarioOfPlan(plan, 'again', 'Is it the same?').steps).toMatchObject([{ to }]);
  });

  it('changes the voters', () => {
    const step = { do: 'voters', node: 'a1', change: { replace: { east: 'west' }, add: ['n1'] } };
    expect(planWith(step).steps).toMatchObject([{ change: { replace: { a1: 'b1', a2: 'b2' } } }]);
    const plan = planWith({ ...step, change: { remove: ['west'] } }, { stateDirs: true });
    const { nodes } = recordPlan(plan, {}).report.timeline;
    expect(nodes.flatMap(({ name, isVoter }) => (isVoter ? name : []))).toEqual(['a1', 'a2', 'n1']);
  });

  it.each<[object, string]>([
    [{ do: 'crash', node: 'n2' }, '"n2"; there are a1, a2, b1, b2, n1, east, west, leader,'],
    [{ do: 'crash', node: 'rest' }, 'steps.0: names a node that is not there: "rest"'],
    [{ ...LOSS, node: 'east', peer: 'wets' }, 'not there: "wets"'],
    [{ do: 'voters', node: 'a1', change: { remove: ['wets'] } }, 'not there: "wets"'],
    [{ do: 'voters', node: 'a1', change: { replace: { east: 'n1' } } }, 'the same number of nodes'],
    [{ do: 'partition', sides: ['east', 'east'] }, 'east is named twice'],
    [{ do: 'partition', sides: [['east', 'west', 'n1']] }, 'nothing would be cut'],
    [{ do: 'isolate', node: 'east', company: 1 }, 'steps.0.company: is for one node'],
    [{ do: 'resign', node: 'east', every: '15us' }, 'steps may repeat at most 100000 times'],
  ])('is refused as %j', (step, message) => expect(() => planWith(step)).toThrow(message));
});

it.each([
  [[{ name: 'a' }, { name: 'a' }], 'nodes.1.name: a node is already called "a"'],
  [[{ name: 'n2' }, {}], 'nodes.1.name: a node is already called "n2"'],
  [[{ group: 'n2' }, {}], 'nodes.0.group: a node is already called "n2"'],
  [[{ name: 'leader' }], 'nodes.0.name: "leader" has its own meaning'],
  [[{ group: 'rest' }], 'nodes.0.group: "rest" has its own meaning'],
  [[{ name: 'rack a' }], 'nodes.0.name: must be 1 to 64 printable ASCII characters'],
])('the nodes %j are refused', (nodes, message) =>
  expect(() => planOfScenario({ nodes })).toThrow(message),
);

it('the summary, the story and the report have the names and groups', () => {
  const plan = planWith({ do: 'cut', sides: ['n1', 'west'], oneWay: true });
  const { result, report } = recordPlan(plan, {}, { trace: 'story' });
  expect(tellRun(result, '').join('\n')).toMatch(/east: a1 and a2\s+west: b1 and b2\n/);
  expect(result.story.map(({ text }) => text)).toContain('cut: n1→b1 n1→b2');
  expect(report.timeline.nodes[2]).toEqual({ name: 'b1', group: 'west', isVoter: true });
});
