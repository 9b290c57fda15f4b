import { portOf } from '../../common/address.ts';
import { messageOf } from '../../common/call-safely.ts';
import { SIBLING_TAG } from '../../common/tags/reserved-tags.ts';
import type { LocalNode } from '../../node/local-node.ts';

/** Each copy is gossiped to all members, so tags that change often are copied only this often. */
const COPY_GAP_MS = 2_000;

/**
 * Lets the witness that takes over a machine's name stand for the application in its process, which
 * has only the sibling: the name shows its tags, and notices to the name go to its listeners. Call
 * this before the witness joins.
 */
export function representSibling(witness: LocalNode, sibling: LocalNode): void {
  witness.driver.tags.sibling = { [SIBLING_TAG]: String(portOf(sibling.settings.bind)) };
  let isPausing = false;
  let isStale = false;
  const copyTags = (): void => {
    isPausing = isStale;
    if (!isStale || witness.closing.signal.aborted) return;
    isStale = false;
    witness.setTimer(COPY_GAP_MS, copyTags);
    setTagsFrom(sibling, witness);
  };
  witness.events.on('started', () => {
    setTagsFrom(sibling, witness);
    sibling.onTags = () => {
      isStale = true;
      if (!isPausing) copyTags();
    };
  });
}

function setTagsFrom(sibling: LocalNode, witness: LocalNode): void {
  try {
    witness.setTags(sibling.self().tags);
  } catch (err) {
    // A replica has a few bytes less room than its sibling.
    sibling.logger.warn({ err }, `${witness.name} keeps its former tags: ${messageOf(err)}`);
  }
}
