import type { AgentNode } from '../../../src/admin/agent-node.ts';
import { shortText } from '../../../src/common/text/short-text.ts';
import { rowOf } from '../../../src/exchange/job-list/rows.ts';
import type { LocalNode } from '../../../src/node/local-node.ts';
import type { Trouble } from './table.ts';
import { type Vote, encodeVote, tagOf } from './votes.ts';

/**
 * Publishes this node's state for a crontab: its vote as a gossip tag, and its trouble as a row in
 * the list of jobs.
 */
export class NoticeBoard {
  readonly #local: LocalNode;
  readonly #list: AgentNode['placement']['list'];
  readonly #election: string;
  #tag: string | null = null;

  constructor(local: LocalNode, list: AgentNode['placement']['list'], election: string) {
    this.#local = local;
    this.#list = list;
    this.#election = election;
  }

  /** Whether the node's other tags have left no room for the vote. */
  get isCrowdedOut(): boolean {
    return this.#tag !== null && this.#local.self().tags[tagOf(this.#election)] === undefined;
  }

  setVote(vote: Vote): void {
    const tag = vote.digest === null && !vote.isFinishing ? null : encodeVote(vote);
    if (tag === this.#tag || this.#local.closing.signal.aborted) return;
    this.#tag = tag;
    const key = tagOf(this.#election);
    this.#local.driver.changeTags((tags) => {
      const { [key]: _, ...others } = tags.hints;
      tags.hints = tag === null ? others : { ...others, [key]: tag };
    });
  }

  setTrouble(trouble: Trouble | null): void {
    const row = trouble && { problem: shortText(trouble.problem), advice: trouble.advice };
    this.#list.replace(this, row === null ? [] : [rowOf('crontab', this.#election, row)]);
  }
}
