import { stripVTControlCharacters } from 'node:util';
import { describe, expect, it, vi } from 'vitest';
import { type DemoProcess, DemoProcesses } from '../../cli/demo/demo-processes.ts';
import { type Scene, draw } from '../../cli/demo/screen.ts';

/** `count` nodes. The third one leads, with most of its lease left, and the last one is dead. */
function processes(count: number): DemoProcess[] {
  const names = Array.from({ length: count }, (_, i) => `n${i + 1}`);
  return names.map((name, i) => ({
    name,
    address: `127.0.0.1:${10_000 + i}`,
    child: { pid: 4_194_303 } as DemoProcess['child'],
    state: i === count - 1 ? 'dead' : 'running',
    isCut: i === 2,
    status: {
      mono: 0,
      members: names.map((member, k) => ({
        name: member,
        state: k === count - 1 ? 'failed' : 'alive',
      })),
      leader: i === 3 ? null : 'n3',
      term: 1_795_616_612_345,
      remainingMs: i === 2 ? 450 : 0,
      reason: 'quorum-unreachable',
    } as unknown as DemoProcess['status'],
    leads: i === 2 ? { term: 1_795_616_612_345, sinceMono: 0 } : null,
  }));
}

const scene = (count: number, columns: number, rows: number): Scene => ({
  nodes: processes(count),
  selected: 'n2',
  leaseMs: 600,
  preset: 'loopback',
  takeover: {
    from: 'n1',
    to: 'n3',
    ms: 612.4,
    cause: 'partition',
    leftMs: 455.2,
  } as unknown as Scene['takeover'],
  recent: Array.from(
    { length: 7 },
    (_, i) =>
      `12:00:0${i}.000  n5  reaches 2 of 3 voters needed; missing: ${Array.from({ length: count }, (_, k) => `n${k + 1}`).join(', ')}`,
  ),
  columns,
  rows,
});
const linesOf = (given: Scene): string[] => stripVTControlCharacters(draw(given)).split('\n');

describe('the screen of the demo', () => {
  it.each([
    [5, 80, 24],
    [3, 60, 20],
    [9, 80, 24],
    [5, 132, 50],
    [31, 100, 60],
  ])('of %i nodes fits a terminal of %i columns and %i rows', (count, columns, rows) => {
    const lines = linesOf(scene(count, columns, rows));
    expect(lines.filter((line) => line.length > columns)).toEqual([]);
    expect(lines.length).toBeLessThan(rows); // the cursor needs the last row
  });

  it('shows every node, the leader with the rest of its lease, the last takeover and all keys in 80 columns and 24 rows', () => {
    const text = linesOf(scene(5, 80, 24)).join('\n');
    for (const name of ['n1', 'n2', 'n3', 'n4', 'n5'])
      expect(text).toMatch(new RegExp(`^ .. \\d? ?${name} `.replace('.. ', '[ >] '), 'm'));
    expect(text).toMatch(/LEADS, cut .* itself, term …12345 +█+░* +450 ms/);
    expect(text).toMatch(/> 2 n2 /);
    expect(text).toContain('n1 n2 n3 n4 5×');
    expect(text).toContain('nobody: quorum-unre');
    expect(text).toContain('  Takeover: 612 ms after the leader was cut off');
    expect(text).toContain(
      'k kill  p pause  c continue  r restart  s step down  x cut off  h heal  q quit',
    );
    expect(text).toContain('keys act on n2; 0: on the leader again');
  });

  it('shows control characters instead of executing them', () => {
    const text = draw({ ...scene(3, 200, 24), recent: ['12:00  n1  \u001b[2J\u202ex'] });
    expect(text).toContain('n1  \\u001b[2J\\u202ex');
    expect(text).not.toContain('\u001b[2J');
  });

  it('shows as many of the latest events as there is room for', () => {
    const shown = (rows: number): string[] =>
      linesOf(scene(5, 80, rows)).flatMap((line) => /12:00:0\d/.exec(line) ?? []);
    expect(shown(24)).toEqual([
      '12:00:01',
      '12:00:02',
      '12:00:03',
      '12:00:04',
      '12:00:05',
      '12:00:06',
    ]);
    expect(shown(50).length).toBe(7);
    expect(shown(10).length).toBe(2);
  });
});

it('the first frame, which is drawn before any process exists, shows all as starting', () => {
  const { all } = new DemoProcesses([10_001, 10_002, 10_003], {}, null, vi.fn(), vi.fn());
  const text = linesOf({ ...scene(3, 100, 30), nodes: all }).join('\n');
  expect(text.match(/starting|dead/g)).toEqual(['starting', 'starting', 'starting']);
});

it('shows a leader that wakes from a pause as leading only if its lease has lasted', () => {
  const leadersAfterElectionAt = (sinceMono) => {
    const given = scene(5, 100, 40);
    given.nodes[0].leads = { term: 1_795_616_612_346, sinceMono };
    return linesOf(given).flatMap((line) => /(n\d).*LEADS/.exec(line)?.[1] ?? []);
  };
  expect(leadersAfterElectionAt(500)).toEqual(['n1']);
  expect(leadersAfterElectionAt(400)).toEqual(['n1', 'n3']); // a true overlap stays visible
});

it.each([10, 21, 22, 31])(
  'keeps the leader, its lease and the keys on 80×24 with %i nodes',
  (count) => {
    const given = { ...scene(count, 80, 24), selected: 'n8', presetNote: 'Chose lan.' };
    const { leads, status } = given.nodes[2];
    Object.assign(given.nodes.at(-2), { leads, status });
    given.nodes[2].leads = null;
    const lines = linesOf(given);
    expect(lines.length).toBeLessThan(24);
    const text = lines.join('\n');
    expect(text).toMatch(new RegExp(`n${count - 1} .*LEADS.* 450 ms`));
    expect(text).toMatch(new RegExp(`n${count} .*dead`));
    expect(text).toContain(count > 21 ? `${count - 1}● 1×` : '●●×');
    for (const part of ['> 8 n8', `and ${count - 9} more`, 'k kill', 'Chose lan.'])
      expect(text).toContain(part);
  },
);
