import { fc, test } from '@fast-check/vitest';
import { expect } from 'vitest';
import { between, ElectionWorld } from '../directed/election/world.ts';

const abc = ['a', 'b', 'c'];
const fault = fc.record({
  what: fc.constantFrom('cut off', 'restart', 'resign'),
  name: fc.constantFrom(...abc),
  ms: fc.integer({ min: 0, max: 1_500 }),
});
type VoterFault = typeof fault extends fc.Arbitrary<infer T> ? T : never;

/** As `lead` does: every node that does not lead is a candidate again. */
function campaign(world: ElectionWorld): void {
  const [leader] = world.leaders();
  world.campaign(...[...world.processes.keys()].filter((each) => each !== leader));
}

function happen(world: ElectionWorld, event: VoterFault): void {
  const [leader] = world.leaders();
  if (event.what === 'cut off') {
    world.drop(
      between(...abc.filter((other) => other !== event.name).map((other) => event.name + other)),
    );
    for (let passed = 0; passed < event.ms; passed += 50) campaign(world.run(50));
    world.drop();
  } else if (event.what === 'restart') world.kill(event.name).run(event.ms).start(event.name);
  else if (leader !== undefined) {
    world.election(leader).setSuccessor('job', event.name === leader ? '' : event.name);
    world.run(10).resign(leader).endJob(leader).run(event.ms);
  }
  campaign(world);
}

// Voters may remember different events, but they must soon agree on the next leader.
test.prop([fc.array(fault, { maxLength: 4 })], { numRuns: 60 })(
  'a leader that crashes is replaced within a lease and a few round trips, whatever happened before',
  (events) => {
    const world = new ElectionWorld(abc)
      .start(...abc)
      .campaign(...abc)
      .run(2_000);
    for (const event of events) happen(world, event);
    world.run(4_000);
    world.kill(world.leader).run(1_060);
    expect(world.leaders()).toHaveLength(1);
  },
);
