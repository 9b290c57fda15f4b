import type { WireNotice } from '../../exchange/notices.ts';
import type { PartitionChange } from '../../election/per-partition/partition-claim.ts';
import type { LeadershipChange } from '../../election/host.ts';
import type { LostEvent } from '../events/types.ts';
import type { LeaderInfo } from './leader-info.ts';

export type Loss = Pick<LostEvent, 'reason' | 'overrunMs' | 'blockedMs' | 'whyNoThread'>;

/**
 * What the node tells the application's side, each before the event that reports the same, so that
 * a job is told to stop first. It must survive a structured clone.
 */
export type NodeNotification =
  | { readonly type: 'elected'; readonly name: string; readonly term: number }
  | { readonly type: 'lost'; readonly name: string; readonly term: number; readonly loss: Loss }
  /** Another node may lead. This can come without `elected`, if the lease ended before that. */
  | { readonly type: 'ended'; readonly name: string; readonly term: number }
  /** The node cannot bid for this name. */
  | { readonly type: 'refused'; readonly name: string; readonly problem: string }
  | Extract<LeadershipChange, { readonly type: 'crashes' | 'too-slow' }>
  /** The node's timer was late by more than a renewal time. */
  | { readonly type: 'paused' }
  | { readonly type: 'partition'; readonly change: PartitionChange }
  | { readonly type: 'leader'; readonly name: string; readonly leader: LeaderInfo }
  /** The node has too many names to follow this one for its readers. */
  | { readonly type: 'unfollowed'; readonly name: string }
  | { readonly type: 'cordon'; readonly isOn: boolean }
  /** A node whose reboot was refused wants these jobs back. */
  | { readonly type: 'reclaim'; readonly names: readonly string[]; readonly to: string }
  /** A batch for the listeners of `subscribe`. That sender's next waits until `confirmNotices`. */
  | { readonly type: 'notices'; readonly from: string; readonly notices: readonly WireNotice[] }
  /** The cluster has refused this node after its start, so it must close. */
  | { readonly type: 'dismissed' }
  /** The node has stopped, and no notification follows. */
  | { readonly type: 'halted' };

export type NotificationHandler = (notification: NodeNotification) => void;
