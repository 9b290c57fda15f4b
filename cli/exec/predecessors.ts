import { releasedTermOf } from '../../src/admin/leases/service-board.ts';
import type { LocalNode } from '../../src/node/local-node.ts';
import type { Predecessor } from './address/claim.ts';

/** Watches how this node's tenures begin. @returns What came before the latest one. */
export function watchPredecessors(local: LocalNode): () => Promise<Predecessor> {
  let latest: Predecessor = { saved: null, releasedTerm: null, isSeen: false };
  local.events.on('elected', ({ election, takeover }) => {
    // This came with the election. `lease.saved()` would first write it again, so that no later
    // leader reads an older value, and a value that names its term needs no such promise.
    const found = local.driver.election.candidacyOf(election)?.found;
    const bytes = found?.mayBeLost === true ? null : (found?.value ?? null);
    latest = {
      saved: bytes && new TextDecoder().decode(bytes),
      releasedTerm: releasedTermOf(takeover),
      isSeen: takeover.formerTerm > 0,
    };
  });
  return () => Promise.resolve(latest);
}
