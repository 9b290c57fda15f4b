import { brotliDecompressSync, gzipSync } from 'node:zlib';
import { source } from '#embedded/page';
import { toDifferences } from './differences.ts';
import type { PageData, Packed } from './page-data.ts';

const DATA = /(<script type="application\/json" id="data">)[^<]*/;
/** The data of a larger page is compressed, to a tenth or less. */
const PLAIN_MAX_BYTES = 1_000_000;
/** A lower `memLevel` gives shorter blocks, whose codes fit the parts of a timeline better. */
const GZIP = { level: 9, memLevel: 5 };

/** The page as one HTML text that shows `data`. */
export function pageWith(data: PageData): string {
  const [viewer, playground] = brotliDecompressSync(Buffer.from(source, 'base64'))
    .toString()
    .split('\0');
  const page = data.view === 'playground' ? playground! : viewer!;
  // Without any `<`, no text in the data can end the script element or begin a comment.
  const json = JSON.stringify(data).replaceAll('<', '\\u003c');
  const isSmall = Buffer.byteLength(page) + Buffer.byteLength(json) <= PLAIN_MAX_BYTES;
  const text = isSmall
    ? json
    : JSON.stringify({
        gzip: gzipSync(toDifferences(json), GZIP).toString('base64'),
      } satisfies Packed);
  return page.replace(DATA, (_, start: string) => start + text);
}
