import { describe, expect, it } from 'vitest';
import {
  ADMISSIONS_MAX,
  LEAVE_TARGETS_MAX,
  OPEN_PROBES_MAX,
  PAGES_PER_PULL_MAX,
} from '../../src/membership/limits.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import type { SyncReply } from '../../src/membership/wire/messages.ts';
import { SingleNode, update } from '../support/single-node.ts';

const warnings = (node: SingleNode): readonly unknown[] =>
  node.changes.flatMap((change) => (change.type === 'warning' ? [change.details] : []));
const names = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `m${i}`);

/**
 * Asks to join with a name that another instance has, from an address that a token has proved.
 * Returns the status of the answer.
 */
function askToJoin(node: SingleNode, name: string, at: number): string {
  const address = `10.1.${at >> 8}.${at & 255}:7946`;
  const life = { boot: 1_000_000 + at };
  const self = update(name, { ...life, incarnation: 9_000, address });
  const reply = (): SyncReply =>
    node.sent.findLast(({ message }) => message.kind === Kind.syncReply)!.message as SyncReply;
  node.from(name, address).syncRequest({ ...life, self });
  node.from(name, address).syncRequest({ ...life, self, token: reply().token });
  return reply().status;
}

describe('a limit that is reached', () => {
  it('is counted each time, reported once, and explained', () => {
    const node = new SingleNode(names(ADMISSIONS_MAX + 3));
    for (const [i, name] of names(ADMISSIONS_MAX + 3).entries())
      expect(askToJoin(node, name, i)).toBe('pending');
    expect(node.core.counters['admission.limit']).toBe(3);
    expect(warnings(node)).toEqual([{ limit: 'admission', value: ADMISSIONS_MAX }]);
    expect(node.core.explain('a', node.nowUs)).toContain(
      "The limit 'admission' was reached 3 times.",
    );
  });

  it('for open probes delays the next one, and causes a warning', () => {
    const node = new SingleNode(names(OPEN_PROBES_MAX + 3), { directTimeoutMinUs: 100_000 });
    for (const [i, name] of names(OPEN_PROBES_MAX).entries()) askToJoin(node, name, i);
    node.pass(250); // until the next probe is due, while none of the others is answered
    expect(warnings(node)).toContainEqual({ limit: 'probe', value: OPEN_PROBES_MAX });
  });

  it('for the members that a leaving node tells itself leaves the others to gossip', () => {
    const node = new SingleNode(names(LEAVE_TARGETS_MAX + 2));
    node.core.leave(node.nowUs);
    expect(node.sent.filter(({ message }) => message.kind === Kind.leave)).toHaveLength(
      LEAVE_TARGETS_MAX,
    );
    expect(warnings(node)).toEqual([]);
    expect(node.core.counters['leave.limit']).toBe(1);
  });

  it('for the pages of one sync ends a sync that never has a last page, and the next mismatch begins a new one', () => {
    const node = new SingleNode(['b']);
    const asked = () =>
      node.sent.flatMap(({ message }) => (message.kind === Kind.syncRequest ? [message] : []));
    const differs = (): void => {
      node.from('b').gossip({ digest: 1 });
      node.passUs(100_000);
    };
    const page = (seq: number, next: string): void =>
      node.from('b').syncReply({ seq, digest: 1, next });
    differs();
    const { seq } = asked()[0]!;
    for (let i = 0; i < PAGES_PER_PULL_MAX + 5; i += 1) page(seq, `m${String(i).padStart(5, '0')}`);
    expect(asked()).toHaveLength(PAGES_PER_PULL_MAX); // one for each page before the last
    expect(warnings(node)).toEqual([{ limit: 'pull-pages', value: PAGES_PER_PULL_MAX }]);
    expect(node.core.counters['sync.unmatched']).toBe(5);
    node.forget();
    node.passQuietly(1_000);
    differs();
    // The new sync asks for the first page, more than once because nobody answers.
    expect([...new Set(asked().map((request) => request.after))]).toEqual(['']);
  });
});
