import { us } from '../../../src/common/clocks.ts';
import { Kind } from '../../../src/membership/wire/messages.ts';
import { runPlan } from '../../../sim/run/run.ts';
import { planOfScenario } from '../../../sim/scenario/scenario.ts';
import { simulatedNode } from '../../../sim/world/cluster-node.ts';
import type { NodeFactory } from '../../../sim/world/node-interface.ts';
import type { World } from '../../../sim/world/world.ts';
import type { Directed } from '../directed.ts';
import { Cluster, type Packet, lan } from './world.ts';

/**
 * A member changes its tags while it is cut off, and comes back as a suspect. Syncs get lost, because
 * they repair the views in time only by luck.
 *
 * @param isAlsoLost Selects what else gets lost after the dropout.
 */
function afterDropout(
  size: number,
  isAlsoLost: (packet: Packet, address: string) => boolean = () => false,
): string | null {
  const cluster = new Cluster({ config: lan });
  const all = cluster.grow(size);
  const { name, address, core } = all[1]!;
  const isSuspected = (): boolean => all.some((one) => one.state(name) !== 'alive');
  cluster.drop = ({ from, to }) => from === address || to === address;
  core.setTags({ load: 'high' }, cluster.nowUs);
  cluster.run(1_200);
  if (!cluster.runUntil(isSuspected, 1_000)) return 'the dropout has raised no suspicion';
  cluster.drop = (packet) =>
    packet.message.kind === Kind.syncRequest || isAlsoLost(packet, address);
  return cluster.runUntil(() => !isSuspected(), 800) ? null : `${name} is still suspected`;
}

/** The member hears nothing but the answers to its own messages. */
const isUnasked = ({ to, message }: Packet, address: string): boolean =>
  to === address && !(message.kind === Kind.gossip && message.answer);

/** Five of twelve nodes are cut off, and stall for 200 ms in every 400. @returns What each is told. */
function causesOnBusyNodes(seed: number): readonly string[] {
  const near = ['n8', 'n9', 'n10', 'n11', 'n12'];
  const { plan } = planOfScenario(
    {
      name: 'busy-side',
      preset: 'lan',
      nodes: 12,
      voters: 3,
      steps: [{ at: '5s', do: 'partition', sides: [near, 'rest'], for: '12s' }],
      duration: '17s',
      // With an expectation, the simulator adds no faults of its own.
      expect: [{ measure: 'detectionMs', atMost: 12_000 }],
    },
    seed,
  );
  const causes = new Map<string, string[]>(near.map((name) => [name, []]));
  const node: NodeFactory = (setup) => {
    const { local, node: simulated } = simulatedNode(setup);
    local.attach(() => {});
    local.driver.events.on('changed', ({ cause }) => {
      if (cause === 'partition' || cause === 'crash') causes.get(setup.name)?.push(cause);
    });
    return simulated;
  };
  const onWorld = (world: World): void => {
    for (const machine of world.machines.filter(({ name }) => near.includes(name)))
      for (let atMs = 5_000 + 37 * machine.index; atMs < 16_000; atMs += 400) {
        world.after(us(atMs), () => world.pause(machine));
        world.after(us(atMs + 200), () => world.resume(machine, 'timers'));
      }
  };
  runPlan(plan, { node, onWorld });
  return [...causes.values()].map((told) => told.join(' and '));
}

/** Scripts about outages that coincide with something else. */
export const DROPOUT_SCRIPTS: readonly Directed[] = [
  {
    id: 'tags-in-dropout',
    says: 'a suspect whose new tags were lost in the dropout sends them again (member.I7)',
    run: () => afterDropout(5) ?? afterDropout(20),
  },
  {
    id: 'suspect-with-new-tags-is-told',
    says: 'a suspect is told of the suspicion although its incarnation is higher (member.I7)',
    run: () => afterDropout(5, isUnasked),
  },
  {
    id: 'busy-side-reports-partition',
    says: 'busy nodes on the small side of a cut report one partition, and no crash (member.D15)',
    run: () => {
      const wrong = [1, 2].flatMap(causesOnBusyNodes).find((told) => told !== 'partition');
      return wrong === undefined ? null : `a node reports ${wrong || 'nothing'}`;
    },
  },
];
