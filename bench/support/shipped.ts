import type * as Library from '../../src/index.ts';

// The path also holds for the programs in bench/build.
const LIBRARY = import.meta.resolve('../../dist/index.js');

/** From the package as it is shipped, which is bundled, and not from its source. */
export const { createNode } = (await import(LIBRARY)) as typeof Library;
