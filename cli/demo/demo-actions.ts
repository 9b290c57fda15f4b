import { setTimeout as sleep } from 'node:timers/promises';
import { type Line, lineOf } from '../common/output.ts';
import type { DemoProcess, DemoProcesses } from './demo-processes.ts';
import type { Step, Verb } from './script.ts';

/** Does to the processes what keys and scripts ask for, and reports each action as it happens. */
export class DemoActions {
  readonly #processes: DemoProcesses;
  readonly #write: (line: Line) => void;
  /** The process that was elected last, and the one before, whether they still run or not. */
  #last: DemoProcess | null = null;
  #former: DemoProcess | null = null;

  constructor(processes: DemoProcesses, write: (line: Line) => void) {
    this.#processes = processes;
    this.#write = write;
  }

  /** The running process that leads according to its own reports. */
  get leader(): DemoProcess | null {
    const leading = this.#processes.all.filter(
      ({ leads, state }) => leads !== null && state === 'running',
    );
    return leading.sort((a, b) => b.leads!.term - a.leads!.term)[0] ?? null;
  }

  onLine(node: DemoProcess, line: Line): void {
    if (line.event !== 'elected' || node === this.#last) return;
    this.#former = this.#last;
    this.#last = node;
  }

  /**
   * Carries out a step. Waits until its target exists, because there may be no leader at that time,
   * or processes may still be starting.
   *
   * @param isOver Whether to stop waiting.
   * @returns What went wrong; null if nothing did.
   */
  async run(step: Step, isOver: () => boolean): Promise<string | null> {
    if (step.verb === 'heal') return (this.act('heal', null), null);
    let node = this.find(step.target!);
    while ((node === null || node.state === 'starting') && !isOver()) {
      await sleep(5);
      node = this.find(step.target!);
    }
    if (node === null) return `${step.verb} ${step.target}: there was none`;
    this.act(step.verb, node);
    const undo = step.verb === 'pause' ? 'resume' : step.verb === 'partition' ? 'heal' : null;
    if (step.forMs !== null && undo !== null) {
      const target = node;
      setTimeout(() => this.act(undo, target), step.forMs).unref(); // the demo may end before
    }
    return null;
  }

  /** Resumes stopped leaders, and waits a little until they report that they lost their lease. */
  async wakeLeaders(timeoutMs: number): Promise<void> {
    const leaders = this.#processes.all.filter(({ leads }) => leads !== null);
    const paused = leaders.filter(({ state }) => state === 'paused');
    for (const node of paused) this.act('resume', node);
    // Others may have been stopped from outside, for example with `kill -STOP`.
    for (const node of leaders) this.#processes.signal(node, 'SIGCONT');
    const areMany = (): boolean => leaders.filter(({ leads }) => leads !== null).length > 1;
    const until = Date.now() + timeoutMs;
    while ((areMany() || paused.some(({ leads }) => leads !== null)) && Date.now() < until)
      await sleep(5);
  }

  find(target: string): DemoProcess | null {
    switch (target) {
      case 'leader':
        return this.leader;
      case 'old-leader':
        return this.leader === this.#last ? this.#former : this.#last;
      case 'follower':
        return this.#processes.running.find((node) => node.leads === null) ?? null;
      default:
        return this.#processes.byName(target) ?? null;
    }
  }

  act(verb: Verb, node: DemoProcess | null): void {
    const pid = node?.child?.pid ?? null;
    const report = (): void =>
      this.#write(lineOf('demo', 'action', { action: verb, target: node?.name ?? null, pid }));
    if (verb === 'heal') {
      report();
      for (const one of node === null ? this.#processes.all : [node]) one.isCut = false;
      return this.#applyCuts();
    }
    if (node === null) return;
    switch (verb) {
      case 'kill':
        if (node.child === null) return;
        report();
        return this.#processes.signal(node, 'SIGKILL');
      case 'pause':
        if (node.state !== 'running') return;
        report();
        node.state = 'paused';
        return this.#processes.signal(node, 'SIGSTOP');
      case 'resume':
        if (node.state !== 'paused') return;
        report();
        node.state = 'running';
        return this.#processes.signal(node, 'SIGCONT');
      case 'restart':
        if (node.child !== null) return;
        report();
        this.#processes.start(node);
        return this.#applyCuts(); // a new process is not cut off
      case 'resign':
        report();
        return this.#processes.order(node, { do: 'resign' });
      case 'partition':
        report();
        node.isCut = true;
        return this.#applyCuts();
    }
  }

  /** Tells each process which others it cannot reach. */
  #applyCuts(): void {
    for (const node of this.#processes.all) {
      const blocked = this.#processes.all
        .filter((other) => other !== node && other.isCut !== node.isCut)
        .map(({ address }) => address);
      this.#processes.order(node, { do: 'block', addresses: blocked });
    }
  }
}
