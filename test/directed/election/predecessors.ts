import { type ProcessRecord, reportPredecessor } from '../../../src/node/predecessor.ts';
import type { Directed } from '../directed.ts';
import { at, between, type ElectionWorld, expectLeader, worldWithoutLeader } from './world.ts';

const RECORD = { kernel: 'k', pid: 7, startTicks: 1, address: 'x', drainMs: 100 };

/** x leads, and y waits. */
const ledByX = (): ElectionWorld =>
  worldWithoutLeader('xy').campaign('x').run(100).campaign('y').run(100);

interface Successor {
  /** What the kernel of the new process says of the last one. Default: it is gone. */
  readonly isGone?: () => boolean;
  /** How the records of the two processes differ from `RECORD`. */
  readonly last?: Partial<ProcessRecord>;
  readonly own?: Partial<ProcessRecord>;
}

/**
 * Starts a new process of `name` that finds the record of the process `lastBoot`.
 *
 * @returns A function that runs its timers, for each millisecond of `world.run`.
 */
function succeed(
  world: ElectionWorld,
  name: string,
  lastBoot: number,
  { isGone = () => true, last, own }: Successor,
): () => void {
  const { election, boot } = world.start(name).processes.get(name)!;
  const timers = new Map<() => void, number>();
  reportPredecessor(
    { ...RECORD, ...last, boot: lastBoot },
    { ...RECORD, ...own, boot },
    {
      config: world.config,
      setTimer: (afterMs, callback) => void timers.set(callback, world.nowUs + at(afterMs)),
      goneForMs: (answer) => answer(isGone() ? 0 : null),
      report: (killed) => election.reportKilled(killed),
    },
  );
  return () => {
    for (const [callback, dueUs] of timers)
      if (dueUs <= world.nowUs && timers.delete(callback)) callback();
  };
}

/** Kills the leader, and starts it again. @returns The milliseconds from then until one leads. */
function restartLeader(world: ElectionWorld, downMs: number, successor: Successor = {}): number {
  const name = world.leader;
  const { boot } = world.processes.get(name)!;
  const runTimers = succeed(world.kill(name).run(downMs), name, boot, successor);
  world.campaign(name);
  let waitedMs = 0;
  for (; world.leaders().length === 0 && waitedMs < 3_000; waitedMs += 1) world.run(1, runTimers);
  return waitedMs;
}

/**
 * A second process of x starts while the first one leads. From then on the first reaches no voter,
 * so it cannot learn that its sessions were ended. The world throws if y leads beside it.
 *
 * @param source Where the voters see the datagrams of the second process come from.
 */
function besideLeader(source: string, successor: Successor): string | null {
  const world = ledByX();
  const first = world.processes.get('x')!;
  const runTimers = succeed(world, 'x', first.boot, successor);
  world.processes.set('second x', world.processes.get('x')!).set('x', first);
  world.network = (flight) => {
    if (flight.message.boot === first.boot) return null;
    if (flight.from === 'x') world.send({ ...flight, from: source });
    else world.send({ ...flight, to: flight.to === source ? 'second x' : flight.to });
    return null;
  };
  world.run(500, runTimers);
  if (!world.election('second x').quorum.isHeld) return 'the second process has no sessions';
  return expectLeader(world, 'x') ?? expectLeader(world.run(1_500, runTimers), 'y');
}

/** Scripts about a process that reports the last one of its node as killed. */
export const PREDECESSOR_SCRIPTS: readonly Directed[] = [
  {
    id: 'quick-restarts',
    says: 'after each kill and quick restart of the leader, voter or not, the next one leads soon after the drain and never before (session.S12)',
    run: () => {
      for (const candidates of ['xy', 'abc']) {
        const world = worldWithoutLeader('xy', { isDurable: true }).campaign(
          ...candidates.split(''),
        );
        for (let kill = 0; kill < 3; kill += 1) {
          const drainMs = 100 * kill;
          const records = { last: { drainMs }, own: { drainMs } };
          const waitedMs = restartLeader(world.run(1_500 + 83 * kill), 70 * kill, records);
          if (waitedMs < drainMs || waitedMs > drainMs + 100)
            return `with a drain of ${drainMs} ms, a node leads after ${waitedMs} ms`;
        }
      }
      return null;
    },
  },
  {
    id: 'longer-drain-counts',
    says: 'if the two processes have different drains, the report waits for the longer one (session.S12)',
    run: () => {
      for (const longer of ['last', 'own']) {
        const waitedMs = restartLeader(ledByX(), 0, { [longer]: { drainMs: 400 } });
        if (waitedMs < 400) return `a node leads after ${waitedMs} ms`;
      }
      return null;
    },
  },
  {
    id: 'predecessor-ends-late',
    says: 'if the last process ends only after the next one has started, the drain counts from then (session.S12)',
    run: () => {
      const world = ledByX();
      const goneUs = world.nowUs + at(100);
      const waitedMs = restartLeader(world, 0, { isGone: () => world.nowUs >= goneUs });
      return waitedMs >= 200 && waitedMs < 400 ? null : `a node leads after ${waitedMs} ms`;
    },
  },
  {
    id: 'report-lost',
    says: 'a report that reaches no voter at first is repeated (session.S12)',
    run: () => {
      const world = ledByX();
      const healedUs = world.nowUs + at(150);
      world.drop((flight) => world.nowUs < healedUs && between('xa', 'xb', 'xc')(flight));
      const waitedMs = restartLeader(world, 0);
      return waitedMs < 500 ? null : `a node leads after ${waitedMs} ms`;
    },
  },
  {
    id: 'predecessor-runs',
    says: 'a process that still exists, as a paused one does, is not reported (session.S12)',
    run: () => besideLeader('x', { isGone: () => false }),
  },
  {
    id: 'directory-on-other-kernel',
    says: 'a process that finds the state directory under another kernel or namespace reports nothing (session.S12)',
    run: () => besideLeader('x', { own: { kernel: 'other' } }),
  },
  {
    id: 'cloned-machine',
    says: 'the clone of a running machine reports nothing, even where the voters cannot tell it from the original, as those of 0.4 cannot (session.S12)',
    run: () => besideLeader('x', { own: { address: 'clone' } }),
  },
  {
    id: 'cloned-machine-behind-nat',
    says: 'voters ignore the report of a clone that takes the address of the original for its own (session.S12)',
    run: () => besideLeader('nat', {}),
  },
];
