/**
 * `#embedded/NAME` is the program `src/startup/embedded/NAME.ts`, bundled with all that it imports into one
 * CommonJS script for `node -e` or `new Worker(source, { eval: true })`. It is a string, because a
 * user's bundler would lose a separate file. `scripts/build/rolldown.plugins.ts` makes it.
 *
 * `#embedded/page` has two pages, joined by a NUL: one without the playground, and one with it. It
 * is Brotli in base64, from `scripts/build/rolldown.page.ts`.
 */
declare module '#embedded/*' {
  /** Only `#embedded/node` has it. Its `source` unpacks it, and must find it as `workerData.packed`. */
  export const packed: string;
  export const source: string;
}
