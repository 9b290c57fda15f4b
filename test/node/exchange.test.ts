import { expect, it, vi } from 'vitest';
import { clusterTag } from '../../src/transport/envelope.ts';
import { datagramOf } from '../../src/transport/message-transport.ts';
import { threeVoters } from '../support/machines.ts';

const KIND = 17;
const READ = { type: 'read', what: 'name', at: 0, isFirst: true, missesJobs: false, name: 'job' };
const KEEP = { type: 'keep', notes: [] };
const LIST = { type: 'list', base: 0, at: 0, end: 0, rows: [] };
const TELL = { type: 'tell', toBoot: 1, notices: [] };

/** The types of the answers that `a` gives to these requests. */
function answersTo(world, from, requests) {
  const send = vi.spyOn(world.machine('a').local.driver.wire, 'send');
  for (const [request, body] of requests.entries()) {
    const message = { ...body, kind: KIND, from, boot: 2, request };
    world.socket('a').onDatagram(datagramOf(message, clusterTag('test')), '10.0.0.2:7946');
  }
  const sent = send.mock.calls.map(([message]) => message);
  send.mockRestore();
  return sent.filter(({ kind }) => kind === KIND).map(({ type }) => type);
}

it('an unknown sender gets no answer', async () => {
  const { world } = await threeVoters();
  const requests = [READ, KEEP, LIST, TELL];
  // As if the stranger had proved its address, without which nothing of it is read.
  vi.spyOn(world.machine('a').local.driver.membership, 'receiveOther').mockImplementation(
    (_from, _sender, _bytes, read) => read(),
  );
  expect(answersTo(world, 'b', requests)).toEqual(['rows', 'kept', 'listed', 'told']);
  expect(answersTo(world, 'stranger', requests)).toEqual([]);
});

it.for([
  [READ, TELL],
  [TELL, READ],
])('a flood of %o gets 1,000 answers a second, from its own budget', async ([flood, other]) => {
  const { world } = await threeVoters();
  await world.run(3_000);
  expect(answersTo(world, 'b', Array(1_100).fill(flood))).toHaveLength(1_000);
  expect(answersTo(world, 'b', [other])).toHaveLength(1);
  await world.run(1_100);
  expect(answersTo(world, 'b', [flood])).toHaveLength(1);
});

it('a node that is no member yet only takes copies of notes', async () => {
  const { world } = await threeVoters();
  vi.spyOn(world.machine('a').local.driver.membership, 'isMember', 'get').mockReturnValue(false);
  expect(answersTo(world, 'b', [READ, KEEP, LIST, TELL])).toEqual(['kept']);
});
