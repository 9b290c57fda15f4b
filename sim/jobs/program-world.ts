import type { ClusterNode } from '../../src/api/cluster-node.ts';
import { messagePathOf } from '../run/transports.ts';
import type { SimulatedApplication } from '../world/simulated-application.ts';
import { Application } from '../world/application.ts';
import { type Machine, type Process, canRun } from '../world/machine.ts';
import { World, type WorldOptions } from '../world/world.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import { nodeWithProgram } from './node.ts';

interface ProgramOptions extends Pick<WorldOptions, 'plan' | 'trace' | 'observer'> {
  /** Starts the program of a new process. Witnesses have none. */
  readonly start: (machine: Machine, node: ClusterNode, local: LocalNode) => void;
  /** Whether an error that a node logs is one that a job threw. Any other one is a bug. */
  readonly isExpected: (error: unknown) => boolean;
  readonly application: Partial<SimulatedApplication>;
  /** In a plan with `maxBlockUs`, a block stops only the program. Default: the whole process. */
  readonly hasThreads?: boolean;
  /** Whether runs and locks get the grace when their node leaves. Default: false. */
  readonly hasGrace?: boolean;
}

/** A world whose processes run asynchronous programs against the library's public methods. */
export function worldWithPrograms(options: ProgramOptions): World {
  const { plan, trace, observer, start, isExpected, application, hasThreads = false } = options;
  const begin = (boot: number, node: ClusterNode, local: LocalNode): void => {
    const machine = world.machines.find(({ process }) => process?.boot === boot)!;
    const process = machine.process!;
    // The observer must know when a job has ended, and there is no event for that.
    // A node with a thread also ends idle leases by itself, which thread.T5 checks.
    const ender = process.node.setBlocked === undefined ? local : local.driver.election;
    const jobEnded = ender.jobEnded.bind(ender);
    ender.jobEnded = (election, term) => {
      observer.jobEnded(process, election, term);
      jobEnded(election, term);
    };
    if (machine.mayLead || machine.plan.isMember === true) start(machine, node, local);
  };
  const world: World = new World({
    plan,
    trace,
    observer,
    messagePath: messagePathOf(plan),
    application: (made) => supervisorOf(made, application),
    node: (setup) =>
      nodeWithProgram(
        hasThreads ? setup : { ...setup, thread: undefined },
        (node, local) => begin(setup.runtime.boot, node, local),
        // An error that is thrown again could reject a call of the program, which may ignore it.
        (error) => {
          if (!isExpected(error)) observer.stepped(setup.name, false, error, world.nowUs);
        },
        options.hasGrace === true,
      ),
  });
  return world;
}

/** Shows the observer what the programs have made their nodes do since the last event. */
export function observePrograms(world: World): void {
  for (const machine of world.machines)
    if ((machine.process?.changes.length ?? 0) > 0) world.enter(machine, () => {});
}

/**
 * Resolves after `forUs` of true time, or when `signal` aborts. Never resolves if the process ends,
 * and not while it is stopped.
 */
export function sleepIn(
  world: World,
  machine: Machine,
  process: Process,
  forUs: number,
  signal?: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      if (machine.process !== process) return;
      if (!canRun(machine, process)) return void process.deferred.push(wake);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    if (signal?.aborted === true) return wake();
    signal?.addEventListener('abort', wake);
    if (forUs < Infinity) world.after(forUs, wake);
  });
}

/** The programs lead and resign by themselves. All else is left to the usual application. */
function supervisorOf(world: World, own: Partial<SimulatedApplication>): SimulatedApplication {
  const usual = new Application(world);
  return {
    ...own,
    onChange: (machine, process, change) => {
      own.onChange?.(machine, process, change);
      if (change.type === 'lost') world.marks.hit(`lost-${change.reason}`);
      if (!['elected', 'lost', 'ended'].includes(change.type))
        usual.onChange(machine, process, change);
    },
  };
}
