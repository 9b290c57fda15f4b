import type { Configuration } from '../../src/election/reconfiguration/configuration.ts';
import type { Machine, Process } from './machine.ts';
import type { Stage } from './stage.ts';

/** What faults and applications can do to a world. They know this, and not `World` itself. */
export interface Controls extends Stage {
  /** Runs one transition of a node, and handles all that it causes. */
  enter(machine: Machine, step: () => void): void;
  /** Runs a transition later, if the process still exists. A stopped one must resume first. */
  later(machine: Machine, process: Process, delayUs: number, act: () => void): void;
  /** Lets the observer check a machine whose state or clocks changed. */
  check(machine: Machine): void;
  /** The machine that led before the present or last leader. */
  formerLeaderOf(election: string): Machine | null;
  /** Starts a new instance on a machine without a process. */
  start(machine: Machine, newAddress: boolean): void;
  /** Ends the process at once. What it has sent still arrives. */
  crash(machine: Machine, isPowerCut?: boolean): void;
  /** Stops the process, as SIGSTOP does, until `resume` is called. */
  pause(machine: Machine): void;
  /** Reports that the process has stopped. */
  stopped(machine: Machine): void;
  /** Resumes a process. Either overdue timers or waiting datagrams come first. */
  resume(machine: Machine, wakeFirst: 'timers' | 'datagrams'): void;
  /** Gives the host another address, without telling the process. */
  move(machine: Machine): void;
  /**
   * Looks up the names of seeds again, as nodes always do. It matters only if all hosts have moved.
   */
  lookUpSeeds(): void;
  /** Sends jammed datagrams on wherever the jam has ended. */
  release(): void;
  /** Updates when the timer is due and the lease ends, after a change of the clocks. */
  clockChanged(machine: Machine): void;
  /** Reports that the application's job of that tenure has ended. */
  jobEnded(process: Process, election: string, term: number): void;
  /** The newest configuration that any node uses. */
  voters(): Configuration;
}
