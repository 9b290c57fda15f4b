import type { Member } from '../common/member.ts';

/** What the listener of `onSilence` gets. */
export interface SilenceEvent {
  readonly member: Member;
  /** How long ago the member was first suspected. */
  readonly silentMs: number;
  /** False if the member is back, or has left. */
  readonly silent: boolean;
}

/** This node has become the next leader of an election, or is no longer the next one. */
export interface ElectEvent {
  readonly election: string;
  /** Whether a majority of the voters would elect this node if the leader went now. */
  readonly next: boolean;
  /** When the leader's lease ends at the latest, unless it is renewed; 0 if `next` is false. */
  readonly withinMs: number;
}

export interface DeprecatedEvents {
  /** @deprecated Warm up in the job, before it begins to work. */
  elect: ElectEvent;
}
