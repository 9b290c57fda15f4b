// Stands for the build of `main.ts` that has the library: see `scripts/build/rolldown.clients.ts`.
import './main.ts';
