import type { Table } from './table.ts';

/** Remembers when each line was edited, so that no due time runs both before and after an edit. */
export class Edits {
  #table: Table | null = null;
  #lines = new Map<string, { readonly form: string; readonly sinceMs: number }>();

  /** Call this when a table is in force, on any machine. @param nowMs The voters' time. */
  note(table: Table, nowMs: number): void {
    if (table === this.#table) return;
    this.#table = table;
    const before = this.#lines;
    this.#lines = new Map(
      table.lines.map(({ name, form }) => {
        const known = before.get(name) ?? { form, sinceMs: -Infinity };
        return [name, known.form === form ? known : { form, sinceMs: nowMs }];
      }),
    );
  }

  /** Whether the line may have been edited since an earlier attempt of this run. */
  cameBetween({ name, due, attempt }: { name: string; due: Date; attempt: number }): boolean {
    return attempt > 1 && due.getTime() < (this.#lines.get(name)?.sinceMs ?? -Infinity);
  }
}
