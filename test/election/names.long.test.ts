import { expect, it } from 'vitest';
import { ElectionWorld } from '../directed/election/world.ts';
import { NAMES_MAX } from '../../src/election/settings.ts';

it('65,536 names are led and saved; one more is refused, and so is one more value', () => {
  const world = new ElectionWorld(['a']).start('a', 'x').run(1_200);
  const [a, x] = [world.election('a'), world.election('x')];
  const names = Array.from({ length: NAMES_MAX }, (_, i) => `n${i}`);
  expect(names.every((name) => a.campaign(name, 0, ''))).toBe(true);
  expect(a.campaign('one-more', 0, '')).toBe(false);
  world.run(2_500);
  for (const name of names) a.save(name, new Uint8Array(1));
  world.run(1_500);
  expect(names.filter((name) => a.isSaved(name, 1))).toHaveLength(65_536);

  x.campaign('one-more', 0, '');
  expect(world.run(20).changes('x')).toContainEqual({ type: 'refused', name: 'one-more' });

  a.resign('n7', 'released', world.now('a'));
  a.jobEnded('n7', a.termOf('n7'));
  world.run(20).election('x').campaign('one-more', 0, '');
  world.run(20).election('x').save('one-more', new Uint8Array(1));
  expect(world.run(20).changes('x')).toContainEqual(
    expect.objectContaining({ type: 'saved', name: 'one-more', retracted: 2 }),
  );
  expect(world.log.filter((line) => line.includes(' lost '))).toHaveLength(1);
}, 120_000);
