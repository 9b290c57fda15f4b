import type { Links } from './links.ts';
import type { Machine } from './machine.ts';
import { Reach } from './reach.ts';

/**
 * The time from a crash or a clean cut until every running node's member list is right. Further
 * faults within that time prolong it.
 */
export interface Detection {
  readonly fromUs: number;
  /** Null while some list is still wrong. */
  readonly toUs: number | null;
  /** When a fault ended that some node had not detected yet; null if none did. */
  readonly cutShortUs: number | null;
}

/** @internal The part of a world that this reads. */
interface Scene {
  readonly machines: readonly Machine[];
  readonly network: Links;
  readonly nowUs: number;
  readonly isCalm: boolean;
}

/** @internal Times the detection of a plan's faults. It only reads, so the run stays the same. */
export class Detections {
  readonly #scene: Scene;
  readonly #past: Detection[] = [];
  #open: { detection: Detection; reach: Reach } | null = null;
  /** The nodes whose lists are wrong, each with the members whose loss it has yet to detect. */
  readonly #wrongLists = new Map<Machine, readonly string[]>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  get list(): readonly Detection[] {
    return [...this.#past, ...(this.#open === null ? [] : [this.#open.detection])];
  }

  /** Call this after a crash or a cut. */
  onFault(): void {
    const { machines, network, nowUs, isCalm } = this.#scene;
    if (this.#open !== null || isCalm) return this.onReachChanged();
    const reach = new Reach(machines, network);
    if (machines.every((machine) => reach.undetectedBy(machine).length === 0)) return;
    this.#open = { detection: { fromUs: nowUs, toUs: null, cutShortUs: null }, reach };
    this.#judge(machines);
  }

  /** Call this after links have healed, or a process has started, paused, resumed or left. */
  onReachChanged(): void {
    const open = this.#open;
    if (open === null) return;
    const { machines, network, nowUs } = this.#scene;
    open.reach = new Reach(machines, network);
    const isCutShort = [...this.#wrongLists].some(([observer, members]) =>
      members.some((member) => open.reach.reaches(observer, member)),
    );
    if (isCutShort && open.detection.cutShortUs === null)
      open.detection = { ...open.detection, cutShortUs: nowUs };
    this.#judge(machines);
  }

  onListChanged(observer: Machine): void {
    this.#judge([observer]);
  }

  #judge(observers: readonly Machine[]): void {
    if (this.#open === null) return;
    const { detection, reach } = this.#open;
    for (const observer of observers) {
      const undetected = reach.undetectedBy(observer);
      if (undetected.length > 0 || reach.falselyFailedBy(observer).length > 0)
        this.#wrongLists.set(observer, undetected);
      else this.#wrongLists.delete(observer);
    }
    if (this.#wrongLists.size > 0) return;
    const { nowUs } = this.#scene;
    this.#open = null;
    // If all nodes crash at one moment, no list was ever wrong.
    if (nowUs > detection.fromUs || detection.cutShortUs !== null)
      this.#past.push({ ...detection, toUs: nowUs });
  }
}
