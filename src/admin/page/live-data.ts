import type { Timeline } from './timeline.ts';

/** The answer to `GET /ui/timeline`. Only the page reads it, so it may change with any release. */
export interface LiveData {
  /** Pass it back as `?known=`. */
  readonly version: string;
  /** The server's time. The browser's clock may differ. */
  readonly nowMs: number;
  /** Null if only time has passed since the version that the page knows. */
  readonly timeline: Timeline | null;
  readonly present: Present;
  /** Only in the demo. */
  readonly processes?: readonly DemoProcessView[];
}

/** What the server knows without asking anybody, and so before a status report has it. */
export interface Present {
  /** As in `health()`. */
  readonly votes: {
    readonly total: number;
    readonly needed: number;
    readonly reachable: number;
  } | null;
  /** As the event `quorum` has said. Unlike `votes`, that bears a change of the voters. */
  readonly lacksQuorum: boolean;
  readonly suspected: readonly string[];
  /** With the voters that have left. Other members hand their work over first. */
  readonly failed: readonly string[];
}

/**
 * The answer to `GET /ui/items?election=…`. It maps a hashed election such as `tenants#…` to its
 * item, such as `Acme Corp`. Items that the node does not know are left out.
 */
export type ItemNames = Readonly<Record<string, string>>;

export interface DemoProcessView {
  readonly name: string;
  readonly pid: number | null;
  readonly state: 'starting' | 'running' | 'paused' | 'dead';
  readonly isCut: boolean;
  readonly leads: boolean;
  /** The leader that it knows. */
  readonly leader: string | null;
}

/** The body of `POST /ui/action`, which only the demo serves. */
export interface DemoAction {
  readonly action: 'kill' | 'restart' | 'pause' | 'resume' | 'resign' | 'partition' | 'heal';
  /** A node's name. Null: `heal` reconnects all nodes. */
  readonly target: string | null;
}
