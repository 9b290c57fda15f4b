import type { ClusterNode } from '../../../src/index.ts';

export const VOTERS = ['n1', 'n2', 'n3'];

/** For virtual time: the election's defaults, and rare probes, which make the run shorter. */
export const TIMES = { preset: 'wan', leaseMs: 2_000, renewMs: 500, stopBeforeMs: 200 } as const;

/** The nodes of one cluster beside its voters. */
export interface Crowd {
  readonly size: number;
  /** False: they take part in no election. */
  readonly areCandidates: boolean;
}

export const titleOf = ({ size, areCandidates }: Crowd): string =>
  size === 0
    ? 'Voters alone'
    : `${size.toLocaleString('en')} ${areCandidates ? 'candidates' : 'idle members'}`;

/** One lease for each candidate, and the one that all compete for. */
export const leasesOf = ({ size, areCandidates }: Crowd): number => (areCandidates ? size + 1 : 0);

/** Competes for the common name, and leads one of its own, so that each node has a lease to lose. */
export function compete(node: ClusterNode, tell: (event: 'elected' | 'lost') => void): void {
  node.on('elected', () => tell('elected'));
  node.on('lost', () => tell('lost'));
  for (const name of ['common', `of-${node.self.name}`]) void node.lead(name, () => {});
}
