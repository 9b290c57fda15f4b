import { type Row, changesBetween, keyOf, rowOf, withoutRow } from '../common/job-list/rows.ts';
import type { NodePort } from '../node/port.ts';

/** The application's side of this node's list of jobs. */
export class JobList {
  readonly #port: NodePort;
  /** The rows of each part of the library that replaces all of its own at once. */
  readonly #parts = new Map<object, ReadonlyMap<string, Row>>();
  #changes: Row[] = [];

  constructor(port: NodePort) {
    this.#port = port;
  }

  /** When the node closes, its leave says all that the voters need to know. */
  set(row: Row): void {
    if (this.#port.closing.signal.aborted && row.kind !== 'dying') return;
    // Jobs that start together share their datagrams, which go out before their bids.
    if (this.#changes.push(row) === 1) void Promise.resolve().then(() => this.flush());
  }

  delete(kind: Row['kind'], name: string): void {
    this.set(withoutRow(rowOf(kind, name)));
  }

  replace(part: object, rows: readonly Row[]): void {
    for (const row of changesBetween(this.#parts.get(part) ?? new Map(), rows)) this.set(row);
    this.#parts.set(part, new Map(rows.map((row) => [keyOf(row), row])));
  }

  /** Sends the changes at once, because the process may be about to end. */
  flush(): void {
    const changes = this.#changes;
    this.#changes = [];
    if (changes.length > 0 && !this.#port.isClosed) this.#port.changeJobList(changes);
  }
}
