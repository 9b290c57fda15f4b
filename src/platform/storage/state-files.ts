import { join } from 'node:path';

/** The paths of one node's files. Only the marker ends in `.json`, which file watchers react to. */
export interface StateFiles {
  readonly directory: string;
  /** Says which format the directory has. In formats 1 and 2 it was the state itself. */
  readonly marker: string;
  readonly journal: string;
  readonly shutdown: string;
  readonly peers: string;
  /** The operator creates it to agree that the weighted voters of 0.1 get one vote each. */
  readonly equalVotes: string;
  /** Files of earlier releases. */
  readonly earlier: { readonly shutdown: string; readonly peers: string; readonly handOn: string };
}

export const MARKER_SUFFIX = '.voter.json';

export function stateFilesOf(directory: string, cluster: string, name: string): StateFiles {
  const stem = join(directory, `${encodeURIComponent(cluster)}.${encodeURIComponent(name)}`);
  return {
    directory,
    marker: `${stem}${MARKER_SUFFIX}`,
    journal: `${stem}.journal`,
    shutdown: `${stem}.shutdown`,
    peers: `${stem}.peers`,
    equalVotes: `${stem}.equal-votes`,
    earlier: {
      shutdown: `${stem}.shutdown.json`,
      peers: `${stem}.peers.json`,
      handOn: `${stem}.hand-on.json`,
    },
  };
}
