/** How much of a run's output is kept for its mail and its `--on-failure`. */
export const TAIL_BYTES = 65_536;

/** The end of a program's output. */
export class OutputTail {
  #parts: Buffer[] = [];
  #keptBytes = 0;
  #allBytes = 0;

  get isEmpty(): boolean {
    return this.#allBytes === 0;
  }

  /** The kept output. If its start was cut off, a first line says how many bytes are missing. */
  get bytes(): Buffer {
    let kept = Buffer.concat(this.#parts).subarray(-TAIL_BYTES);
    if (kept.length === this.#allBytes) return kept;
    // The cut must not leave half of a character.
    for (let i = 0; i < 3 && (kept[0]! & 0xc0) === 0x80; i += 1) kept = kept.subarray(1);
    const note = `[the first ${this.#allBytes - kept.length} bytes of the output are left out]\n`;
    return Buffer.concat([Buffer.from(note), kept]);
  }

  add(part: Buffer): void {
    this.#parts.push(part);
    this.#keptBytes += part.length;
    this.#allBytes += part.length;
    if (this.#keptBytes < 4 * TAIL_BYTES && this.#parts.length < 1_024) return;
    const kept = Buffer.concat(this.#parts).subarray(-TAIL_BYTES);
    [this.#parts, this.#keptBytes] = [[kept], kept.length];
  }
}
