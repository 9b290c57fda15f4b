import type { Plugin } from 'vitest/config';

/** V8 keeps the exports in a hash table until they serve as the prototype of another object. */
const FLATTEN = `
for (const [name, value] of Object.entries(__vite_ssr_exports__))
  Object.defineProperty(__vite_ssr_exports__, name, { value, writable: true });
for (const _ in Object.create(__vite_ssr_exports__));`;

/**
 * Vitest turns each use of an import into the call of a getter, which slows the simulator down.
 * Where no export can change, this puts the values in their place.
 */
export const plainExports: Plugin = {
  name: 'plain-exports',
  enforce: 'post',
  transform: (code, id) =>
    /\/(src|sim)\/.*(?<!\.test)\.ts$/.test(id) && !/^(export )?let /m.test(code)
      ? { code: code + FLATTEN, map: null }
      : null,
};
