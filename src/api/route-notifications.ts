import type { NodeBackend } from '../node/backend.ts';
import type { Campaigns } from './leadership/campaigns.ts';
import type { Cordoning } from './leadership/cordoning.ts';
import type { LeaderReaders } from './leadership/leader-readers.ts';
import type { PerPartition } from './leadership/per-partition.ts';
import type { Subscriptions } from './notices/subscriptions.ts';

interface Receivers {
  readonly campaigns: Campaigns;
  readonly perPartition: PerPartition;
  readonly readers: LeaderReaders;
  readonly cordoning: Cordoning;
  readonly subscriptions: Subscriptions;
  readonly close: () => Promise<void>;
}

/** Passes each notification of the node to the part of the API that it concerns. */
export function routeNotifications(backend: NodeBackend, receivers: Receivers): void {
  const { campaigns, perPartition, readers, cordoning, subscriptions, close } = receivers;
  const { placement } = campaigns;
  backend.attach((notification) => {
    switch (notification.type) {
      case 'elected':
        return campaigns.onElected(notification.name, notification.term);
      case 'lost':
        return campaigns.onLost(notification.name, notification.term, notification.loss);
      case 'ended':
        return campaigns.onEnded(notification.name, notification.term);
      case 'refused':
        return campaigns.onRefused(notification.name, notification.problem);
      case 'crashes':
        return placement.onCrashes(notification.name, notification.crashes, notification.isWorker);
      case 'paused':
        return placement.leaseLosses.shared.noteInterruption();
      case 'too-slow':
        return placement.setTooSlow(notification.isTooSlow);
      case 'partition':
        return perPartition.onChange(notification.change);
      case 'leader':
        return readers.push(notification.name, notification.leader);
      case 'unfollowed':
        return readers.end(notification.name);
      case 'cordon':
        return cordoning.onChange(notification.isOn);
      case 'reclaim':
        if (notification.to === backend.settings.name) return cordoning.retry();
        return placement.handBack(notification.names, notification.to);
      case 'notices':
        return subscriptions.onNotices(notification.from, notification.notices);
      case 'dismissed':
        return void close();
      case 'halted':
        readers.end();
        campaigns.end();
        return void perPartition.close();
    }
  });
}
