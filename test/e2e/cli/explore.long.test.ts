import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ALL_STARTS } from '../../../sim/model-checking/all-starts.ts';
import { STARTS } from '../../../sim/model-checking/starts.ts';
import { run } from '../../support/processes.ts';

interface Verdict {
  readonly verdict: string;
  readonly states: number;
  readonly counterexample: null | {
    readonly start: string;
    readonly steps: number;
    readonly invariant: string;
    readonly trace: readonly { readonly leaders: readonly string[] }[];
  };
}

async function explore(
  ...flags: readonly string[]
): Promise<{ code: number | null; lines: Record<string, unknown>[]; verdict: Verdict }> {
  const { code, stdout } = await run('sim', 'explore', '--json', '--budget', '60s', ...flags);
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  return { code, lines, verdict: lines.at(-1) as unknown as Verdict };
}

describe('sim explore', { timeout: 120_000 }, () => {
  it('finds no broken invariant from any start', async () => {
    const { code, lines, verdict } = await explore('--depth', '3');
    expect(code).toBe(0);
    expect(verdict).toMatchObject({ verdict: 'pass', counterexample: null });
    expect(verdict.states).toBeGreaterThan(1_000);
    for (const start of Object.keys(ALL_STARTS))
      expect(lines).toContainEqual(expect.objectContaining({ start, depth: 3 }));
  });

  // From these, the voters' recovery or repair and an election interleave in too many ways.
  const finite = Object.keys(STARTS).filter(
    (name) => !['new-disks', 'disk-emptied', 'value-deleted', 'tombstone-unheard'].includes(name),
  );
  it.each(finite)('sees every state from %s if nothing goes wrong', async (start) => {
    const { code, lines } = await explore('--mishaps', '0', '--start', start);
    expect(code).toBe(0);
    expect(lines).toContainEqual(expect.objectContaining({ start, isAll: true }));
  });

  it(
    'may take states for one that differ only in how many datagrams there were',
    { tags: 'release' },
    () => {
      const script = join(import.meta.dirname, '../fixtures/renumbering.mjs');
      const { steps, differences } = JSON.parse(
        execFileSync(process.execPath, [script], { encoding: 'utf8' }),
      ) as { steps: number; differences: number };
      expect(steps).toBeGreaterThan(1_000);
      expect(differences).toBe(0);
    },
  );

  it.each([
    ['serves-at-once', 'one-voter-decides', 2, 'safety.S1'],
    ['no-read', 'voter-back', 2, 'safety.S3'],
    ['former-lease-forgotten', 'long-lease-voter-back', 2, 'safety.S1'],
    ['no-ceiling', 'above-ceiling', 2, 'safety.S1'],
    ['steps-by-own-lease', 'long-lease-removed', 4, 'safety.S1'],
    ['term-kept', 'one-voter-decides', 3, 'safety.S3'],
    ['standing-steps-at-once', 'standing-lease', 4, 'safety.S1'],
    ['epoch-without-clock', 'clusters-unite', 3, 'safety.S3'],
    ['calm-ignores-cache', 'replica-restarts', 7, 'safety.S1'],
  ])(
    'finds the shortest way to a broken invariant with the planted bug %s',
    { tags: 'release' },
    async (mutant, start, steps, invariant) => {
      const { code, verdict } = await explore('--start', start, '--mutant', mutant);
      expect(code).toBe(1);
      expect(verdict).toMatchObject({
        verdict: 'fail',
        counterexample: { start, steps, invariant },
      });
      expect(verdict.counterexample!.trace).toHaveLength(steps);
    },
  );

  it('lists the starts if it gets an unknown one, with exit code 64', async () => {
    const { code, stderr } = await run('sim', 'explore', '--start', 'nowhere');
    expect(code).toBe(64);
    expect(stderr).toContain('one-voter-decides');
  });
});
