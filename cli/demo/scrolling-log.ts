import { createLogUpdate } from 'log-update';
import { printable, writeNow } from '../common/output.ts';

/** The demo's output as lines. On a terminal, some of them can be pinned below the others. */
export class ScrollingLog {
  readonly #pinned: string[] = [];
  readonly #footer = createLogUpdate(process.stdout, { showCursor: true });

  write(line: string): void {
    if (this.#pinned.length === 0) return writeNow(`${line}\n`);
    this.#footer.clear();
    process.stdout.write(`${printable(line)}\n`);
    this.#footer(this.#pinned.join('\n'));
  }

  writeError(line: string): void {
    const hasFooter = this.#pinned.length > 0;
    if (hasFooter) this.#footer.clear();
    writeNow(`${line}\n`, 2);
    if (hasFooter) this.#footer(this.#pinned.join('\n'));
  }

  pin(line: string): void {
    if (!process.stdout.isTTY || process.env['TERM'] === 'dumb') return this.write(line);
    this.#pinned.push(line);
    this.#footer(this.#pinned.join('\n'));
  }

  unpin(): void {
    if (this.#pinned.splice(0).length > 0) this.#footer.clear();
  }
}
