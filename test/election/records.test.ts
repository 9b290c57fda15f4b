import { describe, expect, it } from 'vitest';
import { at, worldWithLeader } from '../directed/election/world.ts';

const abc = ['a', 'b', 'c'];
const text = (value: Uint8Array | null): string | null =>
  value === null ? null : new TextDecoder().decode(value);

describe('the record for the next leader', () => {
  it('is empty at first', () => {
    const world = worldWithLeader(abc);
    expect(world.election(world.leader).load('job').value).toBeNull();
  });

  it('is found by the next leader, even after a crash', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    const election = world.election(leader);
    const { version } = election.save('job', new TextEncoder().encode('page 7'));
    expect(election.isSaved('job', version)).toBe(false);
    world.run(10);
    expect(election.isSaved('job', version)).toBe(true);
    world.kill(leader).run(1_500);
    expect(text(world.election(world.leader).load('job').value)).toBe('page 7');
  });

  it('does not count as saved while only a minority has it', () => {
    const world = worldWithLeader(abc);
    const { leader } = world;
    world.network = ({ from, to }) => (from === leader || to === leader ? null : at(1));
    const election = world.election(leader);
    const { version } = election.save('job', new TextEncoder().encode('unseen'));
    world.run(200);
    expect(election.isSaved('job', version)).toBe(false);
  });
});
