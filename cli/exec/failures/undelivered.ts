import { shortText } from '../../../src/common/text/short-text.ts';
import type { Facts } from '../../../src/exchange/history/note.ts';
import { type Line, lineOf } from '../../common/output.ts';

/** The log and the history of a node. */
export interface Journal {
  readonly node: string;
  readonly write: (line: Line) => void;
  readonly note: (facts: Facts) => void;
}

/**
 * Says in the log and in the history that the notification about a run was not delivered.
 *
 * @param what The program that has failed, such as `sendmail`.
 */
export function reportUndelivered(
  { node, write, note }: Journal,
  election: string,
  what: string,
  failure: string,
): void {
  const [code, message] = ['not-delivered', `${what} for '${election}' ${failure}`];
  write(lineOf(node, 'warning', { code, details: { election, message } }));
  note({ kind: 'warning', name: election, reason: code, detail: shortText(message) });
}
