import type { Timeline } from './timeline.ts';

/** The answer to `GET /ui/timeline`. Only the page reads it, so it may change with any release. */
export interface LiveData {
  /** Pass it back as `?known=`. */
  readonly version: string;
  /** The server's time. The browser's clock may differ. */
  readonly nowMs: number;
  /** Null if only time has passed since the version that the page knows. */
  readonly timeline: Timeline | null;
  /** Only in the demo. */
  readonly processes?: readonly DemoProcessView[];
}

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
