import { join } from 'node:path';

/** The folder with `package.json`. */
export const ROOT: string = join(import.meta.dirname, '../..');
