#!/usr/bin/env node
import { needsLibrary } from './needs-library.ts';

// `main.ts` is built twice: with the library, and beside this file with only what a client needs.
void (needsLibrary(process.argv.slice(2)) ? import('./with-library.ts') : import('./main.ts'));
