import { describe, expect, it } from 'vitest';
import { naiveLease, overlapMs } from '../../../sim/app/naive-lease.ts';
import { tellPicture } from '../../../cli/sim/picture-text.ts';
import { PICTURES, draw } from '../../../sim/app/pictures.ts';
import { readScenario } from '../../../sim/harness/files.ts';

/** The node whose clock runs slow in a scenario. In the picture it must be the leader. */
function slowNode(scenario: string): string | undefined {
  return readScenario(scenario).plan.nodes.find(({ ratePpm }) => ratePpm < 0)?.name;
}

describe('the three pictures', () => {
  it.each(PICTURES.map((picture) => [picture.id, picture] as const))(
    'show two leaders at once for a hand-written loop, and never for Bellwether: %s',
    async (_, picture) => {
      const drawn = await draw(picture, readScenario(picture.scenario).plan);
      expect(drawn.naiveOverlapMs).toBeGreaterThan(10);
      expect(drawn.bellwetherOverlapMs).toBe(0);
      // The fault hit the leader, and another node took over.
      expect(new Set(drawn.bellwether.map(({ node }) => node)).size).toBeGreaterThan(1);
      if (picture.ratePpm !== 0)
        expect(
          drawn.bellwether.find(({ fromMs, toMs }) => fromMs < 20_000 && toMs > 20_000)?.node,
        ).toBe(slowNode(picture.scenario));
      const text = tellPicture(drawn, 80).join('\n');
      expect(text).toContain('█');
      expect(text).toContain('never two leaders at once');
    },
  );

  it('show one leader without a gap for the hand-written loop if nothing goes wrong', () => {
    const calm = naiveLease({
      nodes: ['a', 'b', 'c'].map((name) => ({ name, ratePpm: 0 })),
      ttlMs: 2_000,
      storePpm: 0,
      delayMs: 1,
      requestTimeoutMs: 5_000,
      countsItself: true,
      endMs: 20_000,
      fault: { kind: 'cut', atMs: 30_000, forMs: 1 },
    });
    expect(overlapMs(calm)).toBe(0);
    expect(calm).toEqual([{ node: 'a', fromMs: 2, toMs: 20_000 }]);
  });

  it('count as an overlap the time in which two or more nodes believe that they lead', () => {
    const one = (node: string, fromMs: number, toMs: number) => ({ node, fromMs, toMs });
    expect(overlapMs([one('a', 0, 10), one('b', 10, 20)])).toBe(0);
    expect(overlapMs([one('a', 0, 10), one('b', 5, 20), one('c', 8, 12)])).toBe(7);
  });
});
