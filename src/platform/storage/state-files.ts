import { join } from 'node:path';
import { unescape } from 'node:querystring';
import type { OthersState } from '../../election/settings.ts';

/** The paths of one node's files. Only the marker ends in `.json`, which file watchers react to. */
export interface StateFiles {
  readonly directory: string;
  /** What the paths of all files begin with. */
  readonly stem: string;
  /** Says which format the directory has. In formats 1 and 2 it was the state itself. */
  readonly marker: string;
  readonly journal: string;
  readonly shutdown: string;
  readonly peers: string;
  /** The node's last quick starts in a row. */
  readonly starts: string;
  readonly history: string;
  /** The jobs that a voter expects. */
  readonly jobs: string;
  /** Exists while the node is cordoned. */
  readonly cordon: string;
  /** Names the last process that had `releaseOnExit`. */
  readonly process: string;
  /** The operator creates it to agree that the weighted voters of 0.1 get one vote each. */
  readonly equalVotes: string;
  /** Files of earlier releases. */
  readonly earlier: { readonly shutdown: string; readonly peers: string; readonly handOn: string };
}

export const MARKER_SUFFIX = '.voter.json';
/** The prefix of an `OwnerSocket`'s name. Its dot hides it from most file watchers. */
export const OWNER_PREFIX = '.owner-';

/** The nodes of this cluster to which these markers belong. */
export function othersStatesOf(
  markers: readonly string[],
  directory: string,
  { cluster, name }: { readonly cluster: string; readonly name: string },
): readonly OthersState[] {
  const prefix = `${encodeURIComponent(cluster)}.`;
  return markers.flatMap((marker) => {
    const stem = marker.slice(0, -MARKER_SUFFIX.length);
    // Dots are not escaped, so `shop.eu.n1` may also be this node in the cluster `shop.eu`.
    if (!stem.startsWith(prefix) || stem.endsWith(`.${encodeURIComponent(name)}`)) return [];
    return [{ name: unescape(stem.slice(prefix.length)), files: join(directory, `${stem}.*`) }];
  });
}

export function stateFilesOf(directory: string, cluster: string, name: string): StateFiles {
  const stem = join(directory, `${encodeURIComponent(cluster)}.${encodeURIComponent(name)}`);
  return {
    directory,
    stem,
    marker: `${stem}${MARKER_SUFFIX}`,
    journal: `${stem}.journal`,
    shutdown: `${stem}.shutdown`,
    peers: `${stem}.peers`,
    starts: `${stem}.starts`,
    history: `${stem}.history`,
    jobs: `${stem}.jobs`,
    cordon: `${stem}.cordon`,
    process: `${stem}.process`,
    equalVotes: `${stem}.equal-votes`,
    earlier: {
      shutdown: `${stem}.shutdown.json`,
      peers: `${stem}.peers.json`,
      handOn: `${stem}.hand-on.json`,
    },
  };
}
