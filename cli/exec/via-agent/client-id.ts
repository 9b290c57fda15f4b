import { randomUUID } from 'node:crypto';

/** Tells an agent's clients apart. Containers have the same process ids. */
export const CLIENT_ID: string = randomUUID();
