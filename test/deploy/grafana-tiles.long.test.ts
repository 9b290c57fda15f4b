import { expect, it } from 'vitest';
import { read } from '../support/manual.ts';
import { hasPromtool, query, seriesOf } from '../support/promtool.ts';

const { panels } = JSON.parse(read('deploy/grafana/bellwether.json'));
const TILES = ['Elections without a leader', 'Nodes not ready', 'Voters missing'].map((title) =>
  panels.find((panel) => panel.title === title),
);

type Values = Record<string, number>;

const down = (instance: string, job = 'shop'): Values => ({
  [`up{job="${job}",instance="${instance}"}`]: 0,
});

function node(instance: string, mail: Values, reachable = 3, job = 'shop'): Values {
  const own = `job="${job}",instance="${instance}"`;
  return {
    [`up{${own}}`]: 1,
    [`bellwether_ready{${own}}`]: Number(reachable > 1),
    [`bellwether_voters{${own}}`]: 3,
    [`bellwether_voters_reachable{${own}}`]: reachable,
    ...Object.fromEntries(
      Object.entries(mail).map(([name, value]) => [
        `bellwether_${name}{${own},election="mail"}`,
        value,
      ]),
    ),
  };
}

/** Grafana gives "No data" the colour of the lowest step. */
const colorOf = (tile, shown = -Infinity): string =>
  tile.fieldConfig.defaults.thresholds.steps.findLast(({ value }) => shown >= (value ?? -Infinity))
    .color;

const LEADER = node('a', { is_leader: 1 });
const OTHER_CLUSTER = node('x', { is_leader: 1 }, 3, 'other');

it.skipIf(!hasPromtool()).each<[string, Values[], (number | undefined)[]]>([
  ['a healthy cluster beside a dead database', [LEADER, down('db', 'postgres')], [0, 0, 0]],
  ['a job without a leader', [node('a', { is_leader: 0 })], [1, 0, 0]],
  ['a job that has crashed', [node('a', { job_abandoned: 1 })], [1, 0, 0]],
  ['a leader in a crash loop', [node('a', { is_leader: 1, job_abandoned: 1 })], [1, 0, 0]],
  ['a node that does not answer', [LEADER, down('b')], [0, 1, 0]],
  ['a witness that is cut off', [LEADER, node('b', { job_abandoned: 1 }, 1)], [0, 1, 2]],
  ['a witness that alone survives', [down('a'), node('b', { job_abandoned: 1 }, 1)], [1, 2, 2]],
  ['a power cut in one of two clusters', [down('a'), OTHER_CLUSTER], [1, 1, 3]],
  ['a cluster whose targets have gone', [], [undefined, undefined, undefined]],
])('the tiles show %s, and are green only at 0', (_, targets, expected) => {
  const scrapes = [LEADER, ...Array(4).fill(Object.assign({}, ...targets))];
  const shown = query(
    seriesOf(scrapes.map((values) => new Map(Object.entries(values)))),
    TILES.map(({ targets: [{ expr }] }) => ({ expr: expr.replaceAll('$job', '.*'), atS: 240 })),
    { sampleS: 60, evaluationS: 60 },
  ).map(([sample]) => sample?.value);
  expect(shown).toEqual(expected);
  expect(TILES.map((tile, i) => colorOf(tile, shown[i]) === 'green')).toEqual(
    expected.map((value) => value === 0),
  );
});
