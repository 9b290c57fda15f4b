import { expect, it } from 'vitest';
import { at, worldWithLeader } from '../directed/election/world.ts';
import { decodeElection, encodeElection } from '../../src/election/messages.ts';

it('a state with a role of a later release costs no other state, and no lease', () => {
  const world = worldWithLeader(['a', 'b', 'c']);
  const { leader } = world;
  world.network = (flight) => {
    if (flight.message.type !== 'packet') return at(1);
    const fields = encodeElection(flight.message);
    fields.findLast(Array.isArray).unshift(['later', 99, 0, 0]);
    if (flight.message.dozeMs === 0) fields.push(0);
    fields.push(false, 'a later field');
    const message = decodeElection(fields);
    expect(message).toEqual(flight.message);
    world.send({ ...flight, message });
    return null;
  };
  world.election(leader).campaign('other', 0, '');
  world.run(3_000);
  expect([world.leaders(), world.leaders('other'), world.terms.length]).toEqual([
    [leader],
    [leader],
    1,
  ]);
});
